// A volume is not available, or not yet. The message appears in a FailedMount event.

export class VolumeError extends Error {
  override name = 'VolumeError';
  /** True if another component is preparing the volume and will probably finish soon. */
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
