// Keeps the hosts files of plain processes in step with the cluster's DNS.
import { join } from 'node:path';
import { errorMessage } from '../../../core/base/errors.ts';
import type { Logger } from '../../../core/base/logger.ts';
import { readTextOrEmpty } from '../../../core/base/read-or-empty.ts';
import type { ZoneContent, ZoneMirror } from '../../net/dns/cluster-dns.ts';
import { hostsText } from '../../node/runtime/process/hosts-text.ts';
import { writeHostsFile } from '../../node/runtime/process/resolver-variables.ts';

const SERVICES = '.svc.cluster.local';

export function createHostsMirror(folder: string, logger: Logger): ZoneMirror & { want(): void } {
  let content: (() => ZoneContent) | undefined;
  let isDue = false;
  // One change of a Service often replaces the records of several owners.
  const writeSoon = () => {
    if (isDue) return;
    isDue = true;
    setImmediate(() => {
      isDue = false;
      try {
        if (content) writeHostsFiles(folder, content());
      } catch (error) {
        logger.warn('cannot write the hosts files of the pods', { error: errorMessage(error) });
      }
    });
  };
  return {
    follow(zone) {
      content = zone;
      writeSoon();
    },
    replace: writeSoon,
    want: () => {},
  };
}

export function writeHostsFiles(folder: string, zone: ZoneContent): void {
  const records = zone.flatMap(([, own]) => own);
  // Only pods have loopback addresses. The names of ports are only for SRV records.
  const entries = records.flatMap((record) =>
    record.type === 'A' &&
    record.name.endsWith(SERVICES) &&
    !record.name.startsWith('_') &&
    record.address.startsWith('127.')
      ? { name: record.name, address: record.address }
      : [],
  );
  const distinct = [
    ...new Map(entries.map((entry) => [`${entry.name} ${entry.address}`, entry])).values(),
  ];
  const namespaces = records.flatMap(({ type, name }) =>
    type === 'none' && name.endsWith(SERVICES) ? name.slice(0, -SERVICES.length) : [],
  );
  const machineHosts = readTextOrEmpty('/etc/hosts');
  for (const namespace of namespaces)
    writeHostsFile(join(folder, namespace), hostsText(distinct, { namespace, machineHosts }));
}
