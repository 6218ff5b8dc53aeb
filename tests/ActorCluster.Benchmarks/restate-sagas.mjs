// Three Restate nodes with replication 2, and a workflow of three HTTP steps, for `sagas --peer` and `workflows --peer`.
// Copy this file to an empty folder:
//   npm install @restatedev/restate-server @restatedev/restate-sdk
//   node restate-sagas.mjs node_modules/@restatedev/restate-server-linux-x64/bin/restate-server PARTITIONS COMMAND...
// It runs COMMAND with `--peer URL` added, and then stops the nodes. Restate tries to reach GitHub when it starts, even without telemetry.
// Run it in a network namespace with only loopback (`unshare -n`) to prevent that.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import http2 from "node:http2";
import net from "node:net";
import { setTimeout } from "node:timers/promises";

Promise.withResolvers ??= () => {
  const parts = {};
  parts.promise = new Promise((resolve, reject) => Object.assign(parts, { resolve, reject }));
  return parts;
};
process.env.RESTATE_LOGGING = "ERROR";
const restate = await import("@restatedev/restate-sdk");
const [program, partitions, command, ...rest] = process.argv.slice(2);

async function listen(server) {
  await once(server.listen(0, "127.0.0.1"), "listening");
  return `127.0.0.1:${server.address().port}`;
}

async function run(context, input) {
  for (const step of ["a", "b", "c"]) {
    await context.run(step, async () => (await fetch(`${input.service}/${step}`, { method: "POST", body: '{"n":1}' })).json());
  }
  return "completed";
}

const services = [restate.workflow({ name: "order", handlers: { run } })];
const endpoint = await listen(http2.createServer(restate.createEndpointHandler({ services })));
const probes = Array.from({ length: 9 }, () => net.createServer());
const at = await Promise.all(probes.map(listen));
probes.forEach(probe => probe.close());
const folder = mkdtempSync("data-");
const nodes = [0, 1, 2].map(n => {
  writeFileSync(`${folder}/${n}.toml`, `
    node-name = "n${n}"
    base-dir = "${folder}"
    disable-telemetry = true
    log-filter = "error"
    listen-mode = "tcp"
    bind-ip = "127.0.0.1"
    advertised-host = "127.0.0.1"
    bind-address = "${at[n]}"
    advertised-address = "http://${at[n]}"
    auto-provision = ${n === 0}
    default-replication = 2
    default-num-partitions = ${partitions}
    metadata-client.addresses = ["http://${at[0]}"]
    admin.bind-address = "${at[3 + n]}"
    ingress.bind-address = "${at[6 + n]}"`);
  return spawn(program, ["--config-file", `${folder}/${n}.toml`], { stdio: ["ignore", "ignore", "inherit"] });
});
const ended = Promise.all(nodes.map(node => once(node, "exit")));
try {
  await setTimeout(15000);
  const body = JSON.stringify({ uri: `http://${endpoint}` });
  const answer = await fetch(`http://${at[3]}/deployments`, { method: "POST", headers: { "content-type": "application/json" }, body });
  if (!answer.ok) {
    throw new Error(await answer.text());
  }
  [process.exitCode] = await once(spawn(command, [...rest, "--peer", `http://${at[6]}/order/ID/run`], { stdio: "inherit" }), "exit");
} finally {
  nodes.forEach(node => node.kill("SIGKILL"));
  await ended;
  rmSync(folder, { recursive: true });
}
process.exit();
