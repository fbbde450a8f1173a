// Modules of Node.js that take milliseconds to load, for code that every start loads but few call.
export const crypto = () => process.getBuiltinModule('node:crypto');
export const workerThreads = () => process.getBuiltinModule('node:worker_threads');
export const tls = () => process.getBuiltinModule('node:tls');
export const https = () => process.getBuiltinModule('node:https');
export const http2 = () => process.getBuiltinModule('node:http2');
