// The errors of parsing a request body.

/** apiVersion and kind. */
export interface KindName {
  readonly apiVersion: string;
  readonly kind: string;
}

/** The body does not parse in its declared format. */
export class BodySyntaxError extends Error {
  override name = 'BodySyntaxError';
  /** Upstream's message for the reply. */
  readonly explanation: string;

  constructor(message: string, prefix = "couldn't get version/kind; json parse error: ") {
    super(message);
    this.explanation = prefix + message;
  }
}

/** The body names its kind, but its content is not a valid object of that kind. */
export class BodyContentError extends Error {
  override name = 'BodyContentError';
  readonly header: KindName;

  constructor(message: string, header: KindName) {
    super(message);
    this.header = header;
  }
}
