// What applications in Node.js do with Redis. The argument names the function; ../redis_uses.py says what the lines mean.
'use strict';
const { writeSync } = require('node:fs');
const { createServer } = require('node:http');
const { once } = require('node:events');
const { setTimeout: sleep } = require('node:timers/promises');
const load = require('node:module').createRequire(`${process.env.PACKAGES_HOME}/`);
const Redis = load('ioredis');

const LOCK_MS = 2000;
const say = (/** @type {unknown[]} */ ...words) => writeSync(1, `@ ${words.join(' ')}\n`);
const failed = (/** @type {unknown} */ error) => say('failed', error);
const seconds = () => Number(process.hrtime.bigint()) / 1e9;
const connect = () => new Redis(process.env.REDIS_URL).on('error', failed);

/**
 * Like requests to a web application, each of which may fail.
 * @param {(number: number) => Promise<unknown>} step
 */
async function againAndAgain(step) {
  for (let number = 1; ; number++) {
    await step(number).catch(failed);
    await sleep(20);
  }
}

/** @type {(client: any, key: string) => Promise<void>} */
const storeAndRead = (client, key) =>
  againAndAgain(async (number) => {
    say('read', Number(await client.get(key)));
    await client.set(key, String(number));
    say('stored', number);
  });
const sentinels = String(process.env.SENTINEL_PORTS).split(' ').map((port) => ({ host: '127.0.0.1', port: Number(port) }));
const login = { username: 'app', password: process.env.REDIS_PASSWORD };
const connection = { host: '127.0.0.1', port: Number(process.env.REDIS_PORT), ...login };

/** @type {(ask: () => Promise<unknown>) => Promise<unknown>} */
const untilDone = (ask) => ask().catch((error) => sleep(100, failed(error)).then(() => untilDone(ask)));

/** @type {Record<string, (argument: string) => unknown>} */
const programs = {
  ioredis: () => storeAndRead(new Redis({ sentinels, name: 'mymaster', ...login }).on('error', failed), 'ioredis'),
  async nodeRedis() {
    const client = load('redis').createSentinel({ name: 'mymaster', sentinelRootNodes: sentinels, nodeClientOptions: login });
    await client.on('error', failed).connect();
    return storeAndRead(client, 'node-redis');
  },
  // ../test_redis_tracking.py has the meaning of its lines.
  async nodeRedisCache() {
    const client = load('redis').createClient({ url: process.env.REDIS_URL, RESP: 3, clientSideCache: {} });
    await client.on('error', failed).connect();
    const writer = connect();
    return againAndAgain(async (number) => {
      await writer.set('cached', number);
      while (Number(await client.get('cached')) !== number) await sleep(10);
      const hits = client.clientSideCache.stats().hitCount;
      await client.get('cached');
      if (client.clientSideCache.stats().hitCount > hits) say('hit');
      say('fresh', number);
    });
  },
  redlock() {
    const Redlock = load('redlock');
    const redlock = new Redlock([connect()]);
    return againAndAgain(async () => {
      const lock = await redlock.lock('redlock', LOCK_MS);
      const began = seconds();
      await sleep(30);
      say('held', began, seconds() - Math.max(Date.now() - lock.expiration, 0) / 1000);
      await lock.unlock();
    });
  },

  limiter(points) {
    const { RateLimiterRedis, RateLimiterRes } = load('rate-limiter-flexible');
    const limiter = new RateLimiterRedis({ storeClient: connect(), points: Number(points), duration: 3600 });
    let user = 0;
    return againAndAgain(() => limiter.consume(user).then(() => say('allowed', user), (/** @type {unknown} */ refusal) => {
      if (!(refusal instanceof RateLimiterRes)) throw refusal;
      say('refused', user++);
    }));
  },

  // A browser at one server hears what another server emits.
  async socketio() {
    const { Server } = load('socket.io');
    const { createAdapter } = load('@socket.io/redis-adapter');
    // The adapter doesn't wait for its PUBLISH, so an error of that would end the program.
    process.on('unhandledRejection', failed);
    const serve = () => new Server(createServer().listen(0, '127.0.0.1'), { adapter: createAdapter(connect(), connect()) });
    const [here, there] = [serve(), serve()];
    await once(there.httpServer, 'listening');
    there.on('connection', (/** @type {any} */ socket) => socket.join('room'));
    load('socket.io-client').io(`http://127.0.0.1:${there.httpServer.address().port}`)
      .on('news', (/** @type {number} */ number) => say('heard', number));
    return againAndAgain(async (number) => {
      say('emitted', number);
      here.to('room').emit('news', number);
      here.to('another room').emit('news', -number);
    });
  },

  bullmq(role) {
    const { Queue, Worker } = load('bullmq');
    const run = async (/** @type {any} */ job) => say('ran', job.data.number);
    if (role === 'work') return new Worker('jobs', run, { connection }).on('error', failed);
    const queue = new Queue('jobs', { connection }).on('error', failed);
    return againAndAgain((number) => queue.add('job', { number }).then(() => say('accepted', number)));
  },

  // A queue sends its bulk as a pipeline of scripts, and a producer of flows as one transaction.
  bullmqBulk(sender) {
    const { FlowProducer, Queue } = load('bullmq');
    const client = connect();
    const flows = new FlowProducer({ connection }).on('error', failed);
    return againAndAgain(async (number) => {
      const queue = new Queue(`bulk-${number}`, { connection }).on('error', failed);
      const jobs = Array.from({ length: Number(process.env.BULK_SIZE) }, (_, user) => (
        { name: 'mail', queueName: queue.name, data: { to: `user-${user}@example.org`, text: 'Welcome! '.repeat(20) } }));
      say('began', number);
      await (sender === 'flows' ? flows : queue).addBulk(jobs).then(() => say('accepted', number), failed);
      say('found', number, await untilDone(() => client.llen(queue.toKey('wait'))));
      await queue.close();
      await client.flushdb();
    });
  },
};

programs[process.argv[2]](process.argv[3]);
