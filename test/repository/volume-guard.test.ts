// Finds code that writes into a volume, empties one or has one deleted without giving
// src/core/volume-guard a reason. The types do the rest: its functions cannot be called without
// one.
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { sourceFiles } from '../support/source-files.ts';

/**
 * The guard, what it is built on, and the parts of the embedded cluster that are Kubernetes and its
 * disks.
 */
const BELOW_THE_GUARD = /^src\/(core\/(volume-guard|api|client)|cluster\/(?!faults))/;

interface Rule {
  readonly does: string;
  readonly isBrokenBy: (code: string) => boolean;
  readonly example: string;
  /** Files that only look as if they did, with the reason. */
  readonly except?: Readonly<Record<string, string>>;
}

const HOLDERS = String.raw`resource\((?:\w+\.)?(?:persistentVolumeClaims|persistentVolumes|namespaces)\)`;
const DELETION = String.raw`\s*\.delete(?:Collection)?\(`;

const RULES: readonly Rule[] = [
  {
    does: 'deletes a PVC, a volume or a namespace',
    // Directly, or through a variable of the same function.
    isBrokenBy: (code) =>
      new RegExp(
        String.raw`${HOLDERS}${DELETION}|(\w+) = [\w.#]*${HOLDERS};(?:(?!\n})[^])*\b\1${DELETION}`,
      ).test(code),
    example: 'const api = client.resource(persistentVolumeClaims);\n  await api.delete(name);',
  },
  {
    does: 'deletes objects of any kind',
    isBrokenBy: (code) =>
      new RegExp(String.raw`method: 'DELETE', path|resource\((kind|resource)\)${DELETION}`).test(
        code,
      ) && !code.includes('deleteClaim('),
    example: "client.transport.request({ method: 'DELETE', path })",
  },
  {
    does: 'runs a kubectl command that deletes PVCs',
    isBrokenBy: (code) =>
      /[kK]ubectl\w*\('delete'/.test(code) &&
      /['`]pvc\b/.test(code) &&
      !/\bdiscarded\(|\bdeleteClaim\(/.test(code),
    example: "plainKubectl('delete', `pvc/${name}`)",
    except: {
      'src/tools/lesson/experiment-operations.ts':
        'it only shows the command; lesson-objects.ts deletes through the guard',
    },
  },
  {
    does: 'lets a volume be reclaimed',
    isBrokenBy: (code) =>
      /(?<!const \{[^}=]*)persistentVolumeReclaimPolicy: (?!'Retain')/.test(code),
    example: "const spec = { persistentVolumeReclaimPolicy: 'Delete' };",
    except: { 'src/tools/audit/plan/commands.ts': 'it only prints a command' },
  },
  {
    does: 'gives a PVC an owner',
    isBrokenBy: (code) =>
      /persistentVolumeClaims|patchClaim|kind: 'PersistentVolumeClaim'/.test(code) &&
      /ownerReferences: \[\w/.test(code) &&
      !code.includes('deletedWith('),
    example: 'patchClaim(client, claim, { ownerReferences: [job] })',
    except: {
      'src/statefulset/controller/volumes/migration-pod.ts': 'the PVC is the owner, of a pod',
      'src/tools/backup/create/snapshots/snapshots.ts': 'the owner is that of a snapshot',
      'src/tools/move/plan/new-objects.ts': 'the owner is that of a PodDisruptionBudget',
    },
  },
  {
    does: 'scales a set to zero',
    // With `whenScaled: Delete`, that deletes its PVCs.
    isBrokenBy: (code) =>
      /'replicas', 0|spec: \{[^}]*replicas: 0|--replicas[= ]0/.test(code) &&
      !code.includes('whenScaled'),
    example: 'api.patch(set, { spec: { replicas: 0 } })',
  },
  {
    does: 'mounts a volume for writing',
    isBrokenBy: (code) =>
      /mountAll\((?![^;]*readOnly: true)/.test(code) && !/\bwritable\(|\bLossReason\b/.test(code),
    example: 'mountAll(claims, { readOnly: false })',
    except: {
      'src/core/volume-copy/helper-job.ts': 'it defines that function',
      'src/core/volume-copy/examine-volume.ts': 'it is the look',
      'src/tools/backup/restore/abort-restore.ts': 'it runs only `unstageScript`',
    },
  },
  {
    does: 'has a script that overwrites or deletes files',
    isBrokenBy: (code) =>
      code
        .split(/\n(?=export |const |async |function )/)
        .some(
          (part) =>
            /\brm -r|\bcp -a|\$\{TAR_EXTRACT\}|\bof=\$|blkdiscard|'--delete'/.test(part) &&
            !/WritablePath|\bwritable\(/.test(part),
        ),
    example: 'const wipe = (path: string) => `rm -rf ${path}/*`;',
    except: {
      'operators/cassandra/node-script.ts': 'it deletes only its records of tasks',
      'src/tools/backup/storage/cleanup/unfinished-files.ts': 'it deletes files of this machine',
      'src/tools/check/cluster/throw-away-clusters.ts': 'it only prints a command',
    },
  },
  {
    does: 'makes up a reason or a path',
    isBrokenBy: (code) => /\bas (EmptinessProof|WritablePath|LossReason)\b/.test(code),
    example: 'path as WritablePath',
  },
];

const product = sourceFiles().filter(
  ({ path, isTest }) => /^(src|operators)\//.test(path) && !isTest && !BELOW_THE_GUARD.test(path),
);

test.for(RULES)(
  'product code goes through the volume guard when it $does',
  ({ isBrokenBy, example, except = {} }) => {
    expect(isBrokenBy(example)).toBe(true);
    const found = product.filter(({ text }) => isBrokenBy(text)).map(({ path }) => path);
    expect(found.toSorted()).toEqual(Object.keys(except).toSorted());
  },
);

test('each occasion in docs/reference/deletions.md gives one of the four allowed reasons for a deletion', () => {
  const page = readFileSync(new URL('../../docs/reference/deletions.md', import.meta.url), 'utf8');
  const [section = ''] = page.slice(page.indexOf('## Occasions')).split('\n## ');
  const [, ...occasions] = section.split('\n- ');
  const reasons = occasions.map(
    (text) => /\*\*\s+\(([^)]*)\):/.exec(text.replaceAll(/\s+/g, ' '))?.[1],
  );
  expect(new Set(reasons.flatMap((cell) => cell?.split(', ')))).toEqual(
    new Set(['empty', 'own copy', 'stored', 'asked']),
  );
});
