// Uses npm's etcd3, and prints what it saw as JSON. Arguments: the package's folder, the endpoint, and the files of
// the authority, the certificate and its key.
const fs = require("node:fs");

const [home, hosts, ca, certificate, key] = process.argv.slice(2);
const { Etcd3 } = require(`${home}/node_modules/etcd3`);

const credentials = {
  rootCertificate: fs.readFileSync(ca),
  certChain: fs.readFileSync(certificate),
  privateKey: fs.readFileSync(key),
};
const times = (count, work) => Promise.all(Array.from({ length: count }, work));

async function main() {
  const client = new Etcd3({ hosts, credentials });
  const watcher = await client.watch().key("counter").withPreviousKV().create();
  const steps = [];
  const watched = new Promise(resolve => {
    watcher.on("put", (now, before) => steps.push(Number(now.value) - Number(before?.value ?? 0)) === 20 && resolve());
  });
  // Its transactions read all their keys at the revision of the first.
  await times(20, () =>
    client.stm({ retries: 100 }).transact(async tx => {
      const step = (await tx.get("step").number()) ?? 1;
      await tx.put("counter").value(((await tx.get("counter").number()) ?? 0) + step);
    }),
  );
  await watched;
  const counter = await client.get("counter").number();
  const { succeeded } = await client.if("counter", "Value", "==", "20").then(client.put("done").value("yes")).commit();
  const lease = client.lease(30);
  await lease.put("leased").value("1");
  await lease.keepaliveOnce();
  await lease.revoke();
  const second = await client.lock("job").do(() => client.lock("job").acquire().then(() => "held twice", () => "refused"));
  const campaign = client.election("boss").campaign("me");
  await campaign.wait();
  const leader = await client.election("boss").leader("utf8");
  await campaign.resign();
  const keys = await client.getAll().keys();
  console.log(JSON.stringify({ counter, steps: [...new Set(steps)], succeeded, second, leader, keys }));
  client.close();
}

main().then(() => process.exit(0));
