// All that is used of the age library. The build puts it in a bundle of its own, loaded on demand.
export { Decrypter, Encrypter } from 'age-encryption';
