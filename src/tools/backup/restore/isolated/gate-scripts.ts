// The programs that Node.js runs in a pod to find out whether the network plugin blocks it yet.

/** Servers that every pod can reach by default, and that outlive any command. */
export type GateTarget = 'api-server' | 'kubelet';
export const GATE_TARGETS: readonly GateTarget[] = ['api-server', 'kubelet'];

export const CONNECT_MS_MAX = 1000;
/** A connection may also fail once for another reason, such as a lost packet. */
const BLOCKED_ROUNDS = 3;
const INTERVAL_MS = 100;
/** The kubelet then restarts the container, which shows the problem and reads the targets anew. */
const WAIT_MS_MAX = 60_000;

/** It has no single quotes and no `$(`, which a shell and the kubelet would interpret. */
const OPEN_AMONG = `const { env } = process;
const print = (line) => require("fs").writeSync(1, line + "\\n");
const addresses = {
  "api-server": { host: env.KUBERNETES_SERVICE_HOST, port: env.KUBERNETES_SERVICE_PORT },
  kubelet: { host: env.NODE_IP, port: 10250 },
};
const ifOpen = (target) => new Promise((resolve) => {
  const socket = require("net").connect({ ...addresses[target], timeout: ${CONNECT_MS_MAX} });
  const end = (result) => { socket.destroy(); resolve(result); };
  socket.on("connect", () => end([target])).on("error", () => end([]));
  socket.on("timeout", () => setImmediate(end, []));
});
const openAmong = async (targets) => (await Promise.all(targets.map(ifOpen))).flat();`;

/** Prints the targets that accept a connection. */
export const OPEN_TARGETS_SCRIPT = `${OPEN_AMONG}
openAmong(${JSON.stringify(GATE_TARGETS)}).then((open) => print(open.join(" ")));`;

/**
 * Succeeds once none of `TARGETS` accepts connections, and at once if there are none. The gate's
 * ConfigMap and the main NetworkPolicy have this name.
 */
export const gateScript = (name: string, waitMs = WAIT_MS_MAX) => `${OPEN_AMONG}
(async () => {
  const targets = env.TARGETS ? env.TARGETS.split(" ") : [];
  let hasExplained = false;
  for (let blocked = 0; targets.length > 0 && blocked < ${BLOCKED_ROUNDS}; ) {
    const open = await openAmong(targets);
    blocked = open.length > 0 ? 0 : blocked + 1;
    if (blocked === 0 && !hasExplained) {
      print("this pod of a copy waits until it is isolated, and still reaches the " + open.join(" and the ") +
        ". If that lasts, the network plugin does not work or NetworkPolicy ${name} is gone." +
        " To start the pod anyway, which lets it reach the original, delete ConfigMap ${name} and then the pod");
      hasExplained = true;
    }
    if (blocked === 0 && process.uptime() * 1000 > ${waitMs}) {
      process.exitCode = 1;
      return;
    }
    await require("timers/promises").setTimeout(${INTERVAL_MS});
  }
})();`;
