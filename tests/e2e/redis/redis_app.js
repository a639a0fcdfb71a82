// A usual web application, as its authors write it: users in sessions of express-session, kept by connect-redis, and a counter by
// ioredis. Its arguments are the URL of what it takes for Redis, and its port.
import { RedisStore } from 'connect-redis';
import express from 'express';
import session from 'express-session';
import Redis from 'ioredis';
import { createClient } from 'redis';

const [url, port] = process.argv.slice(2);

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

await client.connect();
app.listen(port, '127.0.0.1');
