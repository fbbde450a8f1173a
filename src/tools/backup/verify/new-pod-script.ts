// The program that Node.js runs in the test pod of new-pod-probe.ts.

/** The probe ends when no connection has succeeded for this long, or after `PROBE_MS_MAX`. */
const QUIET_MS = 1500;
export const PROBE_MS_MAX = 15_000;
const INTERVAL_MS = 100;

export interface ProbeTarget {
  readonly address: string;
  readonly port: number;
}

/** It prints when its last connection succeeded, in milliseconds since its start, or 0. */
export const newPodProbeScript = ({ address, port }: ProbeTarget) => `(async () => {
  let openMs = 0;
  for (let ms = 0; ms < Math.min(openMs + ${QUIET_MS}, ${PROBE_MS_MAX}); ms += ${INTERVAL_MS}) {
    const socket = require("net").connect(${port}, "${address}", () => {
      openMs = Math.ceil(process.uptime() * 1000);
      socket.destroy();
    });
    socket.on("error", () => {}).unref();
    await require("timers/promises").scheduler.wait(${INTERVAL_MS});
  }
  require("fs").writeSync(1, "open until " + openMs + " ms\\n");
})()`;
