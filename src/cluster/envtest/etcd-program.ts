// The entry point of the program `etcd`. It has a small bundle of its own, so that it listens
// before envtest checks its health for the second time, after 100 ms.
import { startEtcd } from './etcd.ts';
import { runUntilStopped } from './run-until-stopped.ts';

void runUntilStopped('etcd', () => startEtcd(process.argv.slice(2)));
