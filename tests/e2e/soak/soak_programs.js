// The soak's applications in Node.js. The argument names the function; soak_uses.py says what the lines mean.
'use strict';
const { readFileSync, writeSync } = require('node:fs');
const { setTimeout: sleep } = require('node:timers/promises');
const load = require('node:module').createRequire(`${process.env.PACKAGES_HOME}/`);

const SLOTS = Number(process.env.SLOTS);
const PAUSE_MS = 500;
const TIMEOUT_MS = 15000;
const LEASE_SECONDS = 10;
const say = (...words) => writeSync(1, `@ ${words.join(' ')}\n`);
const failed = (error) => say('failed', error);

async function untilDone(request) {
  for (;;) {
    try {
      return await request();
    } catch (error) {
      failed(error);
      await sleep(PAUSE_MS);
    }
  }
}

const programs = {
  async bullmq() {
    const { Queue, Worker } = load('bullmq');
    const { hostname: host, port, username, password } = new URL(process.env.REDIS_URL);
    const connection = { host, port: Number(port), username, password };
    const run = async (job) => say('ran', job.data.number);
    new Worker('jobs', run, { connection, removeOnComplete: { count: 100 } }).on('error', failed);
    const queue = new Queue('jobs', { connection, streams: { events: { maxLen: 1000 } } }).on('error', failed);
    for (let number = 1; ; number++) {
      await queue.add('job', { number }).then(() => say('accepted', number), failed);
      await sleep(PAUSE_MS);
    }
  },

  async etcd() {
    const { Etcd3 } = load('etcd3');
    const [rootCertificate, certChain, privateKey] = ['CA', 'CERTIFICATE', 'KEY'].map((name) => readFileSync(process.env[name]));
    const client = new Etcd3({
      hosts: process.env.ETCD_URL,
      credentials: { rootCertificate, certChain, privateKey },
      defaultCallOptions: (call) => (call.isStream ? {} : { deadline: Date.now() + TIMEOUT_MS }),
    });
    const watcher = await client.watch().prefix('slot-').create();
    watcher.on('put', (pair) => say('seen', parseInt(pair.value))).on('error', failed);

    // A service that registers itself. Every second one says goodbye, and the others' leases expire.
    async function register(number) {
      const lease = client.lease(LEASE_SECONDS, { autoKeepAlive: false }).on('lost', failed);
      await lease.put(`expiring-${number}`).value('here');
      await lease.keepaliveOnce();
      if (number % 2) await lease.revoke();
    }

    for (let number = 1; ; number++) {
      const key = `slot-${number % SLOTS}`;
      say('found', number, parseInt((await untilDone(() => client.get(key).string())) ?? 0));
      await untilDone(() => client.put(key).value(String(number).padEnd(1000)).exec());
      say('stored', number);
      if (number % 3 === 0) register(number).catch(failed);
      await sleep(PAUSE_MS);
    }
  },
};

programs[process.argv[2]]();
