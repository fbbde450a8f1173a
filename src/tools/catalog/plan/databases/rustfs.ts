// RustFS, which speaks the protocol of S3.
import type { Database } from '../database.ts';
import { MINIO } from './minio.ts';

export const RUSTFS: Database = {
  name: 'RustFS',
  image: /^rustfs(-|$)/,
  protocol: MINIO.protocol,
  forgetsPassword: true,
  peers: { stored: false },
  writesFilesOnce: true,
};
