// The manifests of an ordinary user, who applies the whole file each time and sometimes mistypes.
import type { Container, Pod } from '../../../src/core/api/generated/types.ts';
import { spreadTemplate } from '../quorum/random-quorum-set.ts';
import { claimTemplates } from '../random-database.ts';
import { IMAGES } from '../random-set.ts';

export interface Release {
  readonly image: string;
  /** A version converts the data to its format, and refuses data of a later one. */
  readonly format: number;
  /** The number in the name of the Secret with the members' shared key. */
  readonly key: number;
  /** How long the conversion takes, within the startupProbe. */
  readonly convertsMs: number;
}

export const FIRST_RELEASE: Release = { image: IMAGES[0], format: 1, key: 1, convertsMs: 0 };

export function manifestOf({ image, format, key, convertsMs }: Release) {
  const template = spreadTemplate(image);
  const main: Container = {
    ...template.spec.containers[0]!,
    env: [
      { name: 'FORMAT', value: String(format) },
      { name: 'CONVERTS_MS', value: String(convertsMs) },
      { name: 'KEY', valueFrom: { secretKeyRef: { name: `key-${key}`, key: 'key' } } },
    ],
    startupProbe: { exec: { command: ['started'] }, failureThreshold: 100 },
  };
  return {
    // A null removes what an earlier mistake has added, as `kubectl apply` does.
    template: {
      ...template,
      spec: { ...template.spec, containers: [main], volumes: null as unknown },
    },
    volumeClaimTemplates: claimTemplates('1Gi'),
  };
}

type Manifest = ReturnType<typeof manifestOf>;

const variableOf = (pod: Pod, name: string) =>
  pod.spec?.containers[0]?.env?.find((variable) => variable.name === name);

export const formatOf = (pod: Pod) => Number(variableOf(pod, 'FORMAT')?.value ?? 0);
export const conversionMsOf = (pod: Pod) => Number(variableOf(pod, 'CONVERTS_MS')?.value ?? 0);
export const secretOf = (pod: Pod) => variableOf(pod, 'KEY')?.valueFrom?.secretKeyRef?.name ?? '';

const inContainer = (fields: Partial<Container>) => (manifest: Manifest) =>
  void Object.assign(manifest.template.spec.containers[0]!, fields);

export type Mistake = (manifest: Manifest) => void;

/** Edits that both a StatefulSet and the admission policy refuse. */
export const REFUSED_MISTAKES: readonly Mistake[] = [
  inContainer({ resources: { limits: { memory: '2GB' } } }),
  inContainer({ resources: { requests: { memory: '2Gi' }, limits: { memory: '1Gi' } } }),
  inContainer({ volumeMounts: [{ name: 'dat', mountPath: '/data' }] }),
  inContainer({ ports: [{ name: 'postgresql-metrics', containerPort: 9187 }] }),
  (manifest) => void (manifest.template.metadata.labels.app = 'db2'),
  (manifest) => {
    manifest.volumeClaimTemplates[0]!.metadata.name = 'datadir';
    inContainer({ volumeMounts: [{ name: 'datadir', mountPath: '/data' }] })(manifest);
  },
  (manifest) => {
    manifest.volumeClaimTemplates = [];
    manifest.template.spec.volumes = [{ name: 'data', emptyDir: {} }];
  },
  (manifest) => {
    manifest.volumeClaimTemplates = [];
    inContainer({ volumeMounts: [] })(manifest);
  },
];

/** Edits that a StatefulSet refuses, and that only the controller of an OrdinalSet can judge. */
export const STORED_MISTAKES: readonly Mistake[] = [
  inContainer({ imagePullPolicy: 'always' }),
  inContainer({ ports: [{ containerPort: 543_210 }] }),
];
