// The next step when the certificate of a storage server comes from a CA that is not trusted.

/** The texts of OpenSSL, which Node.js reports, and of Go, which restic reports. */
const UNTRUSTED =
  /self[- ]signed certificate|unable to (get (local )?issuer|verify the first) certificate|certificate signed by unknown authority|certificate is not trusted/i;

/** Undefined if the error has another cause. */
export const certificateAdvice = (
  error: string,
  variable: 'NODE_EXTRA_CA_CERTS' | 'RESTIC_CACERT',
) =>
  UNTRUSTED.test(error)
    ? `to trust a private CA, set ${variable} to the file with its certificate`
    : undefined;
