// Starts six workers of BullMQ, and prints as JSON what getWorkers() and bull-board say about them and about Redis.
'use strict';
const { once } = require('node:events');
const load = require('node:module').createRequire(`${process.env.PACKAGES_HOME}/`);
const { Queue, Worker } = load('bullmq');
const { createBullBoard } = load('@bull-board/api');
const { BullMQAdapter } = load('@bull-board/api/bullMQAdapter');
const { ExpressAdapter } = load('@bull-board/express');

async function main() {
  const { hostname: host, port, username, password } = new URL(String(process.env.REDIS_URL));
  const connection = { host, port: Number(port), username, password };
  const queue = new Queue('jobs', { connection });
  await queue.add('later', {}, { delay: 3_600_000 });
  for (let number = 1; number <= 6; number++) await new Worker('jobs', async () => {}, { connection, name: `w${number}` }).waitUntilReady();
  const serverAdapter = new ExpressAdapter();
  createBullBoard({ queues: [new BullMQAdapter(queue)], serverAdapter });
  const server = load('express')().use(serverAdapter.getRouter()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const ask = async (/** @type {string} */ path) => (await fetch(`http://127.0.0.1:${server.address().port}/api/${path}`)).json();
  console.log(JSON.stringify({ workers: await queue.getWorkers(), stats: await ask('redis/stats'), board: await ask('queues') }));
  process.exit(0);
}

main();
