// The quick part of the scenarios: on the embedded cluster, each in one profile, without images.
// `npm run test:real -- --cluster embedded` runs all of them.
import { describeUnless, isRootless, noPods } from '../e2e/support/server.ts';
import { selectRuns } from './catalog.ts';
import { startEmbeddedCluster } from './embedded-cluster.ts';
import { defineSuite } from './suite.ts';

const runs = selectRuns({ cluster: 'embedded', slice: 0 }).filter(
  ({ scenario: { runsAlone, needsPeer, needsImages, needsHelm, onlyInFullRun } }) =>
    !runsAlone && !needsPeer && !needsImages && !needsHelm && !onlyInFullRun,
);
const noRoot = isRootless ? 'volume sizes and fsGroup need root' : undefined;

describeUnless(noPods ?? noRoot, 'scenarios', () => {
  defineSuite(() => startEmbeddedCluster({ withoutImages: true }), runs);
});
