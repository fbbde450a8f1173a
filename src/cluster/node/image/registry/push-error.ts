// Words the failure of a push. The failures of a registry are worded for a pull.
import { OrdinalError } from '../../../../core/base/errors.ts';
import { formatReference, type ImageReference } from '../reference.ts';
import type { ImagePullError } from './pull-error.ts';
import type { RegistryFailure } from './registry-failure.ts';

export function pushError(reference: ImageReference, error: ImagePullError): OrdinalError {
  const { denied, notFound, advice, statusCode, answer, message } = error.cause as RegistryFailure;
  const name = formatReference(reference);
  const said = error.message.slice(`${name}: `.length);
  const because = (cause: string) => `${cause} (${answer})${said.slice(message.length)}`;
  const fail = (reason: string, action: string) =>
    new OrdinalError('ORD_IMAGE_PUSH', `cannot push ${name}: ${reason}`, { action, cause: error });
  if (denied) {
    const refusal =
      statusCode === 403
        ? 'the registry denied access; a push also needs read access, to check that its tag is free'
        : 'the registry refused the login';
    return fail(
      because(refusal),
      `log in as a user who may read and write ${reference.repository}, and check that this repository exists; see "Registry logins" in docs/reference/controller.md`,
    );
  }
  // Harbor answers so for a manifest that is not scanned or signed yet.
  if (statusCode === 412) {
    return fail(
      said,
      'the registry may have this tag and withhold it, so it was not changed; if an earlier push has succeeded, use its image, and otherwise choose a new tag',
    );
  }
  if (notFound) {
    return fail(
      because('the repository does not exist'),
      `create the repository ${reference.repository} in the registry, or correct --tag`,
    );
  }
  return fail(said, advice ?? 'run the command again; it skips the layers that have arrived');
}
