// A usual web application, as its authors write it: users in sessions of express-session, kept by connect-redis, and a counter by
// ioredis. Its arguments are the folder with node_modules, the URL of what it takes for Redis, and its port.
const [modules, url, port] = process.argv.slice(2);
const load = require('node:module').createRequire(`${modules}/`);
const express = load('express');
const session = load('express-session');
const { createClient } = load('redis');
const Redis = load('ioredis');
const { RedisStore } = load('connect-redis');

const client = createClient({ url });
client.on('error', (error) => console.error('redis:', error.message));
const counter = new Redis(url);
counter.on('error', (error) => console.error('ioredis:', error.message));

const app = express();
app.use(session({ store: new RedisStore({ client }), secret: 'for tests alone', resave: false, saveUninitialized: false }));
app.post('/login/:user', (request, response) => {
  request.session.user = request.params.user;
  response.send('welcome');
});
app.get('/me', (request, response) => {
  if (request.session.user) response.send(request.session.user);
  else response.status(401).send('nobody');
});
// Which node the sessions come from now.
app.get('/node', (_request, response, next) => {
  client.info().then((text) => response.send(/patronus_node:(\S*)/.exec(text)?.[1] ?? ''), next);
});
app.post('/count', (_request, response, next) => {
  const counted = counter.multi().incr('visits').expire('visits', 3600).exec();
  counted.then(([[error, visits]]) => (error ? next(error) : response.send(String(visits))), next);
});

client.connect().then(() => {
  app.listen(port, '127.0.0.1');
});
