// Every container of a new pod asks the registry, so that nobody runs an image without its login.
import type { Pod } from '../../../core/api/generated/types.ts';
import { requestOn, type AdmissionRequest } from './admission-request.ts';

export function alwaysPullImages(request: AdmissionRequest): void {
  const spec = requestOn<Pod>(request, 'pods', 'create')?.object.spec;
  for (const container of [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])]) {
    container.imagePullPolicy = 'Always';
  }
}
