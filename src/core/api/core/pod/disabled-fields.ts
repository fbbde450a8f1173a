// Drops the fields of pods and templates whose feature gates are off. As upstream, a field is kept
// if the stored object already uses it.
import { gateEnabled, type FeatureGate } from '../../feature-gates.ts';
import type { PodSpec, PodTemplateSpec, Probe, VolumeProjection } from '../../generated/types.ts';
import type { RuleContext } from '../../kind-rules.ts';
import { allContainers } from './located-containers.ts';

/** As dropDisabledFields, for the template of a workload. */
export function dropDisabledTemplateFields(
  template: PodTemplateSpec | undefined,
  old: PodTemplateSpec | undefined,
  context: RuleContext,
): void {
  dropDisabledFields(template?.spec, old?.spec, context);
}

/** Drops gated fields in place. `old` is the stored spec on an update. */
export function dropDisabledFields(
  spec: PodSpec | undefined,
  old: PodSpec | undefined,
  context: RuleContext,
): void {
  if (spec === undefined) return;
  const sources = projections(spec);
  for (const field of ['clusterTrustBundle', 'podCertificate'] as const) {
    const isSet = (source: VolumeProjection) => source[field] !== undefined;
    if (!sources.some(isSet) || projections(old).some(isSet)) continue;
    for (const source of sources) delete source[field];
  }
  if (old?.schedulingGroup === undefined) delete spec.schedulingGroup;
  if (!gateEnabled(context, 'ContainerStopSignals')) dropStopSignals(spec, old);
  // Version 1.36 has rejected or dropped the later fields as unknown.
  if (context.emulatedVersion === '1.36') return;
  for (const { gate, fields, holders } of GATED) {
    const isSet = (holder: object) => fields.some((field) => field in holder);
    if ((gate && gateEnabled(context, gate)) || (old && present(holders(old)).some(isSet)))
      continue;
    for (const holder of present(holders(spec)))
      for (const field of fields) Reflect.deleteProperty(holder, field);
  }
}

interface GatedFields {
  /** Absent for an alpha feature that we do not implement. */
  readonly gate?: FeatureGate;
  readonly fields: readonly string[];
  readonly holders: (spec: PodSpec) => readonly (object | undefined)[];
}

const present = (holders: readonly (object | undefined)[]) =>
  holders.filter((holder) => holder !== undefined);

const handlersOf = (spec: PodSpec): (Probe | undefined)[] =>
  allContainers(spec).flatMap(({ livenessProbe, readinessProbe, startupProbe, lifecycle }) => [
    livenessProbe,
    readinessProbe,
    startupProbe,
    lifecycle?.postStart,
    lifecycle?.preStop,
  ]);

function fileSources(spec: PodSpec): (object | undefined)[] {
  const { volumes = [] } = spec;
  const keyed = [...volumes, ...projections(spec)].flatMap(({ secret, configMap, downwardAPI }) => [
    secret,
    configMap,
    downwardAPI,
  ]);
  return [
    ...keyed,
    ...keyed.flatMap((source): object[] => source?.items ?? []),
    ...volumes.map(({ projected }) => projected),
    ...projections(spec).flatMap((source) => Object.values(source) as object[]),
  ];
}

const GATED: readonly GatedFields[] = [
  { gate: 'AtomicWriteVolumeUserFields', fields: ['defaultUser', 'user'], holders: fileSources },
  {
    gate: 'EmptyDirVolumeMode',
    fields: ['mode'],
    holders: ({ volumes = [] }) => volumes.map(({ emptyDir }) => emptyDir),
  },
  {
    gate: 'GRPCContainerProbeTLS',
    fields: ['mode'],
    holders: (spec) => handlersOf(spec).map((handler) => handler?.grpc),
  },
  {
    gate: 'H2CContainerProbe',
    fields: ['protocol'],
    holders: (spec) => handlersOf(spec).map((handler) => handler?.httpGet),
  },
  { fields: ['evictionResponders', 'podNetwork'], holders: (spec) => [spec] },
  {
    fields: ['hostCgroupNamespace', 'cgroupOptions', 'bindMountOptions', 'oci'],
    holders: (spec) => [
      spec.securityContext?.seccompProfile,
      ...allContainers(spec).flatMap((container) => [
        container,
        container.securityContext,
        container.securityContext?.seccompProfile,
        ...(container.volumeMounts ?? []),
      ]),
    ],
  },
];

function projections(spec: PodSpec | undefined) {
  return (spec?.volumes ?? []).flatMap(({ projected }) => projected?.sources ?? []);
}

function dropStopSignals(spec: PodSpec, old: PodSpec | undefined): void {
  const stored = old ? allContainers(old) : [];
  if (stored.some(({ lifecycle }) => lifecycle?.stopSignal !== undefined)) return;
  for (const container of allContainers(spec)) {
    if (container.lifecycle?.stopSignal === undefined) continue;
    const { stopSignal: _, ...rest } = container.lifecycle;
    if (Object.keys(rest).length > 0) container.lifecycle = rest;
    else delete container.lifecycle;
  }
}
