// Runs random objects of every kind through its rules, which must never throw.
import fc from 'fast-check';
import { beforeAll, describe, test } from 'vitest';
import { loadSchemaCompilers } from '../../cluster/apiserver/custom-resources/load-schema-compilers.ts';
import { rulesFor } from '../../cluster/apiserver/served-kinds.ts';
import { assertDefined } from '../base/pure/assert.ts';
import { arbitraryObjectOf } from './any-object.fixture.ts';
import { NOW, ruleContext } from './kind-rules.fixture.ts';
import { DecodeError } from './meta/decode-context.ts';
import { decodeObject } from './meta/decode.ts';
import { deepFreeze, type Json, type KubernetesObject } from './meta/object.ts';
import { builtinResources } from './resources.ts';

const RUNS = 150;

beforeAll(loadSchemaCompilers);

/** As it would be stored; undefined for what cannot be decoded. */
function decoded(value: Json, model: string): KubernetesObject | undefined {
  try {
    const { object } = decodeObject(value, { type: model, text: undefined });
    const metadata = { name: 'x', namespace: 'ns', uid: 'u', creationTimestamp: NOW };
    return { ...(object as unknown as KubernetesObject), metadata };
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}

describe('updates of any object of any kind', () => {
  const kinds = builtinResources.map((resource) => [resource.kind, resource] as const);
  test.each(kinds)('updating a random %s never throws', (_, resource) => {
    const rules = assertDefined(rulesFor(resource), resource.kind);
    const context = ruleContext();
    const property = fc.property(
      arbitraryObjectOf(resource.model),
      arbitraryObjectOf(resource.model),
      (before, after) => {
        const old = decoded(before, resource.model);
        const object = decoded(after, resource.model);
        if (!old || !object) return;
        rules.applyDefaults(old, context);
        rules.prepareForCreate(old, context);
        deepFreeze(old);
        rules.applyDefaults(object, context);
        const status = structuredClone(object);
        rules.prepareForUpdate(object, old, context);
        rules.validateUpdate(object, old, context);
        rules.warnings(object, old);
        rules.prepareForStatusUpdate(status, old, context);
        rules.validateStatusUpdate(status, old, context);
      },
    );
    fc.assert(property, { numRuns: RUNS });
  });
});
