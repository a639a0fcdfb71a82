// A web application that survives the death of any machine: its sessions and its counter are in the cluster.
import { randomUUID } from 'node:crypto';
import { Readable } from 'node:stream';
import { setTimeout as wait } from 'node:timers/promises';
import express from 'express';
import session from 'express-session';
import { RedisStore } from 'connect-redis';
import { createClient } from 'redis';

const { PORT, REDIS_URL, SECRET, TOKEN, URL } = process.env;
const counter = `${URL}/api/v1/state/example/visits`;

// Asks the cluster until a node answers. The Idempotency-Key makes repeating safe: a write is done once.
async function ask(url, options = {}) {
  const headers = { Authorization: `Bearer ${TOKEN}`, 'Idempotency-Key': randomUUID(), ...options.headers };
  for (let left = 60; left > 0; --left) {
    const answer = await fetch(url, { ...options, headers, signal: AbortSignal.timeout(5000) }).catch(() => undefined);
    if (answer && answer.status < 500 && answer.status !== 429) return answer;
    await wait(250);
  }
  throw new Error('the cluster is unreachable');
}

async function read() {
  const answer = await ask(counter);
  if (answer.status === 404) return { visits: 0, condition: { 'If-None-Match': '*' } };
  return { visits: Number(await answer.text()), condition: { 'If-Match': answer.headers.get('etag') } };
}

// Adds one to the counter. If another client changed it meanwhile, the condition fails, and this starts again.
async function count() {
  for (;;) {
    const { visits, condition } = await read();
    const done = await ask(counter, { method: 'PUT', headers: condition, body: String(visits + 1) });
    if (done.ok) return visits + 1;
    if (done.status !== 412) throw new Error(await done.text());
  }
}

const client = createClient({ url: REDIS_URL });
client.on('error', (error) => console.error('sessions:', error.message)); // it connects again by itself

const app = express();
app.use(express.static(`${import.meta.dirname}/public`));
const store = new RedisStore({ client, disableTouch: true });
app.use(session({ store, secret: SECRET, resave: false, saveUninitialized: false }));
app.post('/login', express.urlencoded({ extended: false }), (request, response) => {
  request.session.user = request.body?.name; // a real application checks a password, and calls session.regenerate() first
  response.redirect(303, '/');
});
app.use((request, response, next) => (request.session.user ? next() : response.sendStatus(401)));
app.get('/me', (request, response) => response.json(request.session.user));
app.get('/count', async (_request, response) => response.json((await read()).visits));
app.post('/count', async (_request, response) => response.json(await count()));
// Changes of the counter as they happen. If the stream ends, browsers connect again.
app.get('/events', async (_request, response) => {
  const stop = new AbortController();
  response.on('close', () => stop.abort());
  const options = { headers: { Authorization: `Bearer ${TOKEN}` }, signal: stop.signal };
  const changes = await fetch(`${URL}/api/v1/state/example/watch?prefix=visits`, options).catch(() => undefined);
  if (!changes?.ok) return response.destroy();
  response.type('text/event-stream');
  return Readable.fromWeb(changes.body).on('error', () => response.end()).pipe(response);
});

await client.connect();
app.listen(PORT, '127.0.0.1').on('listening', () => console.log(`http://127.0.0.1:${PORT}`));
