// Lazily loads Node.js modules that take milliseconds to load. It is for code that is imported at
// every start but rarely called.
export const crypto = () => process.getBuiltinModule('node:crypto');
export const workerThreads = () => process.getBuiltinModule('node:worker_threads');
export const tls = () => process.getBuiltinModule('node:tls');
export const https = () => process.getBuiltinModule('node:https');
export const http2 = () => process.getBuiltinModule('node:http2');
