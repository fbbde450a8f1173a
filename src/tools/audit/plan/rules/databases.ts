// Finds databases that may look persistent, but keep their data outside any PVC: on a node, on NFS
// or in memory.
import type { PersistenceOption } from '../../../catalog/plan/database.ts';
import { imageFamilyOf } from '../../../catalog/plan/families.ts';
import { commandAndConfigTextsOf, variablesOf } from '../../../catalog/plan/data/data-paths.ts';
import { hasPvc } from '../../../catalog/plan/data/data-directories.ts';
import { inlineVolumesOf, type AuditedDatabase } from '../databases.ts';
import type { AuditRule } from '../finding.ts';

/**
 * Reports data on a hostPath or an NFS share. An emptyDir is left to the rule `data-not-on-pvc`.
 */
export const dataOnNodesRule: AuditRule = (facts) =>
  inlineVolumesOf(facts).flatMap(
    ({ storage, place, workloads, dump, use = 'Its pods can write' }) => {
      if (storage === 'emptyDir') return [];
      const isGap = storage === 'hostPath' && !dump;
      const where =
        storage === 'hostPath'
          ? `in the hostPath ${place}, which is lost with its node`
          : `on the NFS share ${place}, whose server may have backups of its own`;
      return {
        rule: 'no-backup',
        severity: isGap ? 'error' : 'warning',
        object: workloads[0].object,
        related: workloads.map(({ object }) => object),
        message: `No backup of the data ${isGap ? 'was found' : 'could be confirmed'}. ${use} ${where}. ${dump ?? 'The backups that the audit knows have only PVCs.'}`,
        steps: [
          {
            how: `Move the data to a PVC, and back that up. If you back it up in another way, accept this finding${dump ? ' with `severity: warning`' : ''}.`,
          },
        ],
      };
    },
  );

export const persistenceOffRule: AuditRule = ({ stores }) =>
  stores.flatMap((store) => {
    const { name, persistence } = store.database;
    if (!persistence || !hasPvc(store) || !storesNothing(store, persistence.ways)) return [];
    const options = persistence.ways.map(({ option }) => `\`${option}\``).join(' and ');
    return {
      rule: 'persistence-off',
      severity: 'warning',
      object: store.workload.object,
      message: `${name} has a PVC, but does not write its data there, because ${options} are off. The data is lost with the pod, and backups of the PVC lack it.`,
      steps: [{ how: `${persistence.advice} If it is a cache, accept this finding.` }],
    };
  });

function storesNothing(store: AuditedDatabase, ways: readonly PersistenceOption[]): boolean {
  const { container, workload, application, database } = store;
  const own = commandAndConfigTextsOf(container, workload, application);
  const texts = [...own, ...variablesOf(container, workload, application).values()];
  // The defaults are not assumed if the server names a config file that we cannot read, such as one
  // from a Secret or from the image.
  const isFileRead = ways.some(({ option }) => valuesIn(own, inFile(option)).length > 0);
  const hasDefaults =
    imageFamilyOf(container.image, database) === 'official' &&
    (isFileRead || !/\.conf\b/.test(own.at(-1) ?? ''));
  return ways.every(({ option, off, isOffByDefault }) => {
    // A command-line argument overrides the config files. We cannot tell which of several files is
    // used, so all of them must turn the option off.
    const ofArguments = valuesIn(texts, String.raw`(?<![\w-])--${option}["']?(?!\S)`);
    const values = ofArguments.length > 0 ? ofArguments : valuesIn(own, inFile(option));
    return values.length > 0 ? values.every((one) => off.test(one)) : isOffByDefault && hasDefaults;
  });
}

const inFile = (option: string) => String.raw`^[ \t]*${option}(?=[ \t])`;

/** For each text that has the pattern, the start of what follows its last occurrence. */
function valuesIn(texts: readonly string[], pattern: string): string[] {
  const setting = new RegExp(String.raw`${pattern}[ \t]*(?=(.{0,20}))`, 'gm');
  return texts.flatMap((text) => [...text.matchAll(setting)].at(-1)?.[1] ?? []);
}
