// A BullMQ application that is moved between servers (../full_redis_move.py). "fill COUNT" adds so many jobs. "run FIRST" works on
// jobs and adds new ones, numbered from FIRST, until SIGTERM. "drain" only works, as fast as it can. It prints each job that was
// accepted or has run.
'use strict';
const { writeSync } = require('node:fs');
const { setTimeout: sleep } = require('node:timers/promises');
const load = require('node:module').createRequire(`${process.env.PACKAGES_HOME}/`);
const { Queue, Worker } = load('bullmq');

const { hostname: host, port, username, password } = new URL(String(process.env.REDIS_URL));
const connection = { host, port: Number(port), username, password: decodeURIComponent(password) };
const say = (/** @type {unknown[]} */ ...words) => writeSync(1, `${words.join(' ')}\n`);
const jobOf = (/** @type {number} */ number) => (
  { name: 'mail', data: { number, to: `user-${number}@example.org` }, opts: { removeOnComplete: true } });

async function main() {
  const [role, argument] = process.argv.slice(2);
  const queue = new Queue('jobs', { connection });
  if (role === 'fill') {
    for (let first = 0; first < Number(argument); first += 1000) {
      await queue.addBulk(Array.from({ length: 1000 }, (_, offset) => jobOf(first + offset)));
    }
    return queue.close();
  }
  const isSteady = role === 'run';
  const work = async (/** @type {any} */ job) => {
    if (isSteady) await sleep(20);
    say('ran', job.data.number);
  };
  const worker = new Worker('jobs', work, { connection, concurrency: isSteady ? 2 : 100 });
  let isStopping = false;
  process.on('SIGTERM', () => { isStopping = true; });
  for (let number = Number(argument); !isStopping; number++) {
    if (isSteady) {
      const { name, data, opts } = jobOf(number);
      await queue.add(name, data, { ...opts, delay: number % 10 === 0 ? 500 : 0 });
      say('accepted', number);
    }
    await sleep(10);
  }
  await worker.close();
  return queue.close();
}

main().then(() => process.exit(0));
