// All that is used of the AWS SDK. The build puts it in a bundle of its own, loaded on demand.
export { fromIni } from '@aws-sdk/credential-provider-ini';
export { fromTokenFile } from '@aws-sdk/credential-provider-web-identity';
export { parseKnownFiles } from '@smithy/core/config';
