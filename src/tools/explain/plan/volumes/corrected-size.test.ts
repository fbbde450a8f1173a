import { expect, it } from 'vitest';
import {
  buildOrdinalSet,
  claimTemplate,
} from '../../../../statefulset/controller/plan/testing/rules-test-kit.ts';
import { commandText } from '../../written.ts';
import { buildFacts } from '../facts.fixture.ts';
import { explainClaim } from './explain-claim.ts';

const sized = (storage: string) => ({
  ...claimTemplate('data'),
  spec: { resources: { requests: { storage } } },
});

const claim = {
  ...sized('100Ti'),
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { namespace: 'shop', name: 'data-web-0' },
  status: {
    phase: 'Bound',
    capacity: { storage: '1Gi' },
    conditions: [{ type: 'ControllerResizeError', status: 'True', message: 'Internal: too large' }],
  },
};

it.each([
  ['100Gi', [expect.stringContaining(' 100Gi -n')]],
  ['1Gi', [expect.stringContaining(' 1025Mi -n')]],
  ['100Ti', []],
])(
  'after a refused expansion and the size %s in the template, why advises %j',
  (size, commands) => {
    const sets = [buildOrdinalSet({ volumeClaimTemplates: [sized(size)] })];
    const steps = explainClaim(claim, buildFacts({ sets }))?.opens ?? [];
    expect(steps.flatMap((step) => step.commands.map(commandText))).toEqual(commands);
  },
);
