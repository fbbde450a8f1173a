// A volume that can't be had (yet); the message is for the user and ends up in a FailedMount event.

export class VolumeError extends Error {
  override name = 'VolumeError';
  /** Somebody else is at work, and has likely done it soon. */
  readonly isWaiting: boolean;
  /** A cloud disk is not attached yet. The controller that attaches it reports why. */
  readonly isAttaching: boolean;

  constructor(
    message: string,
    {
      cause,
      isWaiting,
      isAttaching,
    }: { cause?: unknown; isWaiting?: boolean; isAttaching?: boolean } = {},
  ) {
    super(message, { cause });
    this.isWaiting = isWaiting ?? (cause instanceof VolumeError && cause.isWaiting);
    this.isAttaching = isAttaching ?? (cause instanceof VolumeError && cause.isAttaching);
  }
}
