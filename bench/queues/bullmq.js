// One phase of bench/jobs.py with BullMQ: bullmq.js PHASE JOBS. It prints its figures as JSON.
'use strict';
const { setTimeout: sleep } = require('node:timers/promises');
const load = require('node:module').createRequire(`${process.env.PACKAGES_HOME}/`);
const { Queue, Worker } = load('bullmq');

const PRODUCERS = 16;
const WORKERS = 4;
const CONCURRENCY = 8;
const PACE_MS = 10;
const connection = JSON.parse(process.env.JOBS_CONNECTION ?? '');
const seconds = () => performance.now() / 1000;

/** @type {(count: number, make: () => any) => Promise<any[]>} */
async function connected(count, make) {
  // The clients reconnect by themselves, and an operation that fails rejects its promise.
  const all = Array.from({ length: count }, () => make().on('error', () => {}));
  await Promise.all(all.map((one) => one.waitUntilReady()));
  return all;
}
/** @type {(count: number) => Promise<any[]>} */
const queues = (count) => connected(count, () => new Queue('jobs', { connection }));
/** @type {(run: (job: any) => Promise<unknown>) => Promise<any[]>} */
const workers = (run) => connected(WORKERS, () => new Worker('jobs', run, { connection, concurrency: CONCURRENCY, autorun: false }));

/** @type {Record<string, (jobs: number) => Promise<object>>} */
const phases = {
  async add(jobs) {
    const producers = await queues(PRODUCERS);
    const began = seconds();
    let left = jobs;
    await Promise.all(producers.map(async (queue) => {
      while (left-- > 0) await queue.add('job', {});
    }));
    return { seconds: seconds() - began, jobs: await producers[0].getWaitingCount() };
  },

  async work(jobs) {
    const all = await workers(async () => {});
    const began = seconds();
    let left = jobs;
    await new Promise((resolve) => all.forEach((worker) => worker.on('completed', () => --left || resolve(null)).run()));
    const took = seconds() - began;
    const [queue] = await queues(1);
    return { seconds: took, jobs: await queue.getCompletedCount() };
  },

  async bulk(jobs) {
    const [queue] = await queues(1);
    const began = seconds();
    await queue.addBulk(Array.from({ length: jobs }, () => ({ name: 'job', data: {} })));
    return { seconds: seconds() - began, jobs: await queue.getWaitingCount() };
  },

  // One job at a time, so that the workers wait for each.
  async latency(jobs) {
    const [queue] = await queues(1);
    /** @type {number[]} */
    const delays = [];
    for (const worker of await workers(async (job) => delays.push(seconds() - job.data.added))) worker.run();
    for (let added = 1; added <= jobs; added++) {
      await sleep(PACE_MS);
      await queue.add('job', { added: seconds() });
      while (delays.length < added) await sleep(PACE_MS);
    }
    return { delays, jobs: delays.length };
  },

  // Half of the jobs are added before the leader is stopped, and half after that.
  async failover(jobs) {
    const producers = await queues(PRODUCERS);
    /** @type {string[]} */
    const acknowledged = [];
    let next = 0;
    let last = seconds();
    let pause = 0;
    await Promise.all(producers.map(async (queue) => {
      while (acknowledged.length < jobs) {
        const jobId = `job-${next++}`;
        if (!(await queue.add('job', {}, { jobId }).catch(() => sleep(PACE_MS)))) continue;
        pause = Math.max(pause, seconds() - last);
        last = seconds();
        if (acknowledged.push(jobId) === Math.ceil(jobs / 2)) process.kill(Number(process.env.JOBS_LEADER_PID), 'SIGSTOP');
      }
    }));
    const waiting = new Set(await producers[0].getRanges(['wait'], 0, -1));
    return { pause, lost: acknowledged.filter((id) => !waiting.has(id)).length, jobs };
  },
};

phases[process.argv[2]](Number(process.argv[3])).then((figures) => process.stdout.write(`${JSON.stringify(figures)}\n`, () => process.exit(0)));
