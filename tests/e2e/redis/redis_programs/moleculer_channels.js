// Moleculer Channels with its Redis adapter. The argument is `work` or `submit`; ../redis_uses.py says what the lines mean.
'use strict';
const { writeSync } = require('node:fs');
const { setTimeout: sleep } = require('node:timers/promises');
const load = require('node:module').createRequire(`${process.env.PACKAGES_HOME}/`);

const say = (/** @type {unknown[]} */ ...words) => writeSync(1, `@ ${words.join(' ')}\n`);
// By default, an entry whose reply was lost is claimed after an hour.
const consumerOptions = { minIdleTime: 3000, startID: '0' };
const adapter = { type: 'Redis', options: { redis: { url: process.env.REDIS_URL, consumerOptions } } };
const broker = new (load('moleculer').ServiceBroker)({
  logLevel: 'error',
  middlewares: [load('@moleculer/channels').Middleware({ adapter })],
});

async function main() {
  if (process.argv[2] === 'work') {
    const run = (/** @type {{ number: number }} */ job) => say('ran', job.number);
    broker.createService({ name: 'worker', channels: { jobs: run } });
    return broker.start();
  }
  await broker.start();
  for (let number = 1; ; number++) {
    await broker.sendToChannel('jobs', { number }).then(
      () => say('accepted', number),
      (/** @type {unknown} */ error) => say('failed', error),
    );
    await sleep(50);
  }
}

main();
