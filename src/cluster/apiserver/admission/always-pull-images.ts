// Forces `imagePullPolicy: Always`, so that cached images need registry credentials too.
import type { Pod } from '../../../core/api/generated/types.ts';
import { asRequestFor, type AdmissionRequest } from './admission-request.ts';

export function alwaysPullImages(request: AdmissionRequest): void {
  const spec = asRequestFor<Pod>(request, 'pods', 'create')?.object.spec;
  for (const container of [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])]) {
    container.imagePullPolicy = 'Always';
  }
}
