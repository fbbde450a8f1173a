// What the API server accepts and refuses of OrdinalSets. The embedded API server and Kubernetes
// run the same suite, each with the controller.
import { describe, expect, test } from 'vitest';
import type { JSONSchemaProps } from '../../src/core/api/generated/types.ts';
import { findCondition } from '../../src/core/api/meta/conditions.ts';
import { isJsonObject, isObserved } from '../../src/core/api/meta/object.ts';
import { ignoring, isInvalid } from '../../src/core/api/meta/status-error.ts';
import {
  LAST_COPIED,
  ordinalSets,
  type AnySet,
  type AnySetSpec,
} from '../../src/core/api/ordinal/any-set.ts';
import { RESTORED_INVALID } from '../../src/core/api/ordinal/mistakes-policy.ts';
import { ordinalSetDefinition } from '../../src/core/api/ordinal/ordinalset-definition.ts';
import { persistentVolumeClaims } from '../../src/core/api/resources.ts';
import {
  CORRECT_EDITS,
  editedSet,
  MISTAKES,
  verdictsOn,
  type Edit,
} from '../scenarios/mistaken-edits.ts';
import type { TestCluster } from './control-plane.ts';

type Server = Pick<TestCluster, 'client' | 'namespace'>;

const WAIT = { interval: 20 };
const APPLY = { fieldManager: 'helm' };
const SPEC = ordinalSetDefinition().spec.versions[0]!.schema!.openAPIV3Schema!.properties!['spec']!;

function filledWithNulls(value: unknown, { properties, items }: JSONSchemaProps): unknown {
  if (Array.isArray(value))
    return value.map((item) => filledWithNulls(item, items as JSONSchemaProps));
  if (!properties || !isJsonObject(value)) return value ?? null;
  return Object.fromEntries(
    Object.entries(properties).map(([name, schema]) => [
      name,
      filledWithNulls(value[name], schema),
    ]),
  );
}

/** The set with a null in each field that it leaves out, except for the two that refuse it. */
function withNulls(set: AnySet): AnySet {
  const spec = filledWithNulls(set.spec, SPEC) as AnySetSpec;
  return { ...set, spec: { ...spec, fencing: undefined, volumeMigration: undefined } };
}

const STORAGE = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
const CLONE = { ...STORAGE, dataSource: { kind: 'PersistentVolumeClaim', name: 'origin' } };

/** `mounts` has the paths by name. A name without an entry in `sources` is a claim template. */
const volumes =
  (mounts: Record<string, string>, sources: Record<string, object> = {}, claim = STORAGE): Edit =>
  ({ spec, pod, main, init }) => {
    main.volumeMounts = Object.entries(mounts).map(([name, mountPath]) => ({ name, mountPath }));
    init.volumeMounts = main.volumeMounts;
    const templates = Object.keys(mounts).filter((name) => !sources[name]);
    spec.volumeClaimTemplates =
      templates.length > 0
        ? templates.map((name) => ({ metadata: { name }, spec: claim }))
        : undefined;
    pod.volumes = Object.entries(sources).map(([name, source]) => ({ name, ...source }));
  };

const ONE = volumes({ data: '/data' });
const TWO = volumes({ data: '/data', wal: '/data/log/wal' });
const RENAMED = volumes({ datadir: '/data/' });
const named = (claimName: string) =>
  volumes({ own: '/data' }, { own: { persistentVolumeClaim: { claimName } } });

/** The title, the volumes before and after, and the value of the annotation that accepts it. */
const LOSSES: [string, Edit, Edit, string][] = [
  ['renames a claim template', ONE, RENAMED, 'data:datadir'],
  ['renames the only one and moves its mount', ONE, volumes({ db: '/srv' }), 'data:db'],
  ['renames one of two', TWO, volumes({ data: '/data', log: '/data/log' }), 'wal:log'],
  ['drops the last ones', TWO, volumes({}), 'data:None,wal:None'],
  ['replaces one with an emptyDir', ONE, volumes({ data: '/srv' }, { data: {} }), 'data:data'],
  [
    'replaces one with a hostPath',
    ONE,
    volumes({ host: '/data' }, { host: { hostPath: { path: '/srv' } } }),
    'data:host',
  ],
  ['replaces one with another PVC', ONE, named('own'), 'data:own'],
];

const HARMLESS: [string, Edit, Edit][] = [
  ['adds a claim template', ONE, TWO],
  ['removes one of two with its mount', TWO, ONE],
  ['removes one and adds another elsewhere', TWO, volumes({ data: '/data', cache: '/cache' })],
  [
    'replaces one with a template that has a data source',
    ONE,
    volumes({ copy: '/data' }, {}, CLONE),
  ],
  ['names the same PVC in an ordinary volume', ONE, named('data-db-0')],
];

async function startSet(server: Server, first: Edit) {
  const namespace = await server.namespace('admission');
  const api = server.client.resource(ordinalSets);
  const name = { namespace, name: 'db' };
  const read = () => api.get(name);
  const hasClaim = () =>
    server.client.resource(persistentVolumeClaims).get({ namespace, name: 'data-db-0' });
  /** Resolves with the status of the condition `Stalled`. */
  const apply = async (edit: Edit, annotations: Record<string, string> = {}) => {
    const set = withNulls(editedSet(namespace, edit));
    await api.apply({ ...set, metadata: { ...name, annotations } }, APPLY);
    await expect.poll(async () => isObserved(await read()), WAIT).toBe(true);
    return findCondition((await read()).status?.conditions, 'Stalled')?.status;
  };
  await api.apply(editedSet(namespace, first), APPLY);
  await expect.poll(hasClaim, WAIT).toBeDefined();
  await expect.poll(async () => isObserved(await read()), WAIT).toBe(true);
  return { namespace, apply, read, remove: () => api.delete(name) };
}

function mistakesSuite(server: Server): void {
  const applyWithNulls = (edit: Edit) =>
    server.client
      .resource(ordinalSets)
      .apply(withNulls(editedSet('default', edit)), { ...APPLY, dryRun: true });

  test.each(MISTAKES)(
    'OS-111: %s is refused with its field, also beside nulls',
    async (_title, edit, field) => {
      expect(await verdictsOn(server.client, editedSet('default', edit))).toEqual({
        StatefulSet: expect.any(String),
        OrdinalSet: expect.stringContaining(field),
      });
      await expect(applyWithNulls(edit)).rejects.toThrow(field);
    },
  );

  test.each(CORRECT_EDITS)(
    'OS-111: %s is accepted as in a StatefulSet, also beside nulls',
    async (_title, edit) => {
      expect(await verdictsOn(server.client, editedSet('default', edit))).toEqual({});
      await applyWithNulls(edit);
    },
  );

  test('OS-111: mistakes are refused in an update of a set that has nulls', async () => {
    const db = await startSet(server, () => {});
    await db.apply(() => {});
    for (const [title, edit, field] of MISTAKES)
      await expect(db.apply(edit), title).rejects.toThrow(field);
  });

  test('OS-112: nulls change neither the revision nor the spec that a client reads', async () => {
    const edit: Edit = ({ spec }) => {
      spec.updateStrategy = { rollingUpdate: { partition: 0 } };
      spec.overrides = [{ ordinals: [0], template: { spec: { initContainers: null } } }];
    };
    const db = await startSet(server, edit);
    const before = await db.read();
    expect(await db.apply(edit)).toBe('False');
    const after = await db.read();
    expect(after.spec).toEqual(before.spec);
    expect(after.status?.updateRevision).toBe(before.status?.updateRevision);
  });

  test('OS-112: an apply that empties a block never switches its feature off', async () => {
    const namespace = await server.namespace('emptied');
    const apply = (blocks: object) =>
      server.client.resource(ordinalSets).apply(
        editedSet(namespace, ({ spec }) => Object.assign(spec, blocks)),
        APPLY,
      );
    await apply({ fencing: { leaseDurationSeconds: 20 }, volumeMigration: { image: 'copy' } });
    // Kubernetes makes nulls of these blocks, and must then refuse them.
    await apply({ fencing: {}, volumeMigration: {} }).catch(ignoring(isInvalid));
    const { spec } = await server.client.resource(ordinalSets).get({ namespace, name: 'db' });
    expect([spec?.fencing, spec?.volumeMigration]).toEqual([
      expect.any(Object),
      expect.any(Object),
    ]);
  });

  test('API-1004: a null in a field that is not nullable is dropped, but an apply refuses it', async () => {
    const api = server.client.resource(ordinalSets);
    const set = editedSet('default', ({ spec }) =>
      Object.assign(spec, { leader: { selector: { matchLabels: { role: null } } } }),
    );
    expect((await api.create(set, { dryRun: true })).spec?.leader?.selector).toEqual({
      matchLabels: {},
    });
    await expect(api.apply(set, { ...APPLY, dryRun: true })).rejects.toThrow(
      'spec.leader.selector.matchLabels.role in body must be of type string: "null"',
    );
  });
}

function claimTemplatesSuite(server: Server): void {
  const ACCEPT = 'apps.ordinal.dev/accept-empty-volumes';

  test.each(LOSSES)(
    'is refused if it %s, until it has the annotation in the message',
    async (_title, before, after, value) => {
      const db = await startSet(server, before);
      await expect(db.apply(after)).rejects.toThrow(`${ACCEPT}=${value};`);
      await expect(db.apply(after, { [ACCEPT]: 'data:other' })).rejects.toThrow('denied');
      expect(await db.apply(after, { [ACCEPT]: value })).toBe('False');
      expect(await db.apply(before), 'the way back').toBe('False');
    },
  );

  test.each(HARMLESS)('is accepted if it %s', async (_title, before, after) => {
    expect(await (await startSet(server, before)).apply(after)).toBe('False');
  });

  test('is accepted if the PVCs of the new claim template were prepared', async () => {
    const { namespace, apply, read } = await startSet(server, ONE);
    const metadata = { namespace, name: 'datadir-db-0' };
    await server.client
      .resource(persistentVolumeClaims)
      .create({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, spec: STORAGE });
    const listed = async () => (await read()).status?.claimTemplatesWithPVCs;
    await expect.poll(listed, WAIT).toEqual(['data', 'datadir']);
    expect(await apply(RENAMED)).toBe('False');
  });

  test('can correct a rename that was stored, and such a set can be deleted', async () => {
    const db = await startSet(server, ONE);
    expect(await db.apply(RENAMED, { [RESTORED_INVALID]: 'true' })).toBe('True');
    expect(await db.apply(ONE)).toBe('False');
    await db.apply(RENAMED, { [RESTORED_INVALID]: 'true' });
    await db.remove();
  });

  test('is left to the controller if the home of a divided set writes it to a copy', async () => {
    const db = await startSet(server, ONE);
    await db.apply(ONE, { [LAST_COPIED]: '1' });
    await expect(db.apply(RENAMED, { [LAST_COPIED]: '1' })).rejects.toThrow('denied');
    expect(await db.apply(RENAMED, { [LAST_COPIED]: '2' })).toBe('True');
  });
}

export function admissionSuite(server: Server): void {
  mistakesSuite(server);
  describe('OS-113: an update', () => claimTemplatesSuite(server));
}
