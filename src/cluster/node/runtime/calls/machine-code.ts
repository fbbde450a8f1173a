// Our only program that is not JavaScript. It executes a list of system calls (call-list.ts),
// because Node.js cannot make most of these calls, and an image may lack the tools that can. The
// program never varies, and this file lists all its instructions.
import { constants } from 'node:os';
import { getSystemErrorMap } from 'node:util';
import { OrdinalError } from '../../../../core/base/errors.ts';

/** Where the list is put in memory; its pointers are absolute. */
export const LIST_ADDRESS = 0x1000_0000;
/** Where a program that copies bytes has its buffer. */
export const BUFFER_ADDRESS = 0x2000_0000;

/**
 * The program for each architecture. It maps the file named by its first argument at LIST_ADDRESS,
 * and starts at the entry that the file's first word points to. An entry has eleven words: the
 * system call number, six arguments, the address for the result, and the next entry after a
 * negative, a zero and a positive result. An entry with a negative call number makes no call, but
 * computes ((word at argument 1, rotated right by argument 2) and argument 3) + argument 4.
 */
const MACHINE_CODE: Partial<Record<NodeJS.Architecture, readonly string[]>> = {
  x64: [
    '488b742410', //   mov rsi, [rsp+16]     the first argument
    'bf9cffffff', //   mov edi, -100         AT_FDCWD
    'ba00000800', //   mov edx, 0x80000      O_RDONLY | O_CLOEXEC
    'b801010000', //   mov eax, 257          openat
    '0f05', //         syscall
    '4989c0', //       mov r8, rax
    'bf00000010', //   mov edi, 0x10000000   LIST_ADDRESS
    'be00000002', //   mov esi, 0x2000000    as long as any list
    'ba03000000', //   mov edx, 3            PROT_READ | PROT_WRITE
    '41ba12000000', // mov r10d, 0x12        MAP_PRIVATE | MAP_FIXED
    '4531c9', //       xor r9d, r9d
    'b809000000', //   mov eax, 9            mmap
    '0f05', //         syscall
    '4885c0', //       test rax, rax
    '7865', //         js fail
    '4c89c7', //       mov rdi, r8
    'b803000000', //   mov eax, 3            close
    '0f05', //         syscall
    'bb00000010', //   mov ebx, 0x10000000
    '488b1b', //       mov rbx, [rbx]
    // next:
    '488b03', //       mov rax, [rbx]
    '488b7b08', //     mov rdi, [rbx+8]
    '488b7310', //     mov rsi, [rbx+16]
    '488b5318', //     mov rdx, [rbx+24]
    '4c8b5320', //     mov r10, [rbx+32]
    '4c8b4328', //     mov r8, [rbx+40]
    '4c8b4b30', //     mov r9, [rbx+48]
    '4885c0', //       test rax, rax
    '7822', //         js sum
    '0f05', //         syscall
    // store:
    '488b4b38', //     mov rcx, [rbx+56]
    '488901', //       mov [rcx], rax
    '4885c0', //       test rax, rax
    '7808', //         js negative
    '740c', //         jz zero
    '488b5b50', //     mov rbx, [rbx+80]
    'ebca', //         jmp next
    // negative:
    '488b5b40', //     mov rbx, [rbx+64]
    'ebc4', //         jmp next
    // zero:
    '488b5b48', //     mov rbx, [rbx+72]
    'ebbe', //         jmp next
    // sum:
    '488b07', //       mov rax, [rdi]
    '4889f1', //       mov rcx, rsi
    '48d3c8', //       ror rax, cl
    '4821d0', //       and rax, rdx
    '4c01d0', //       add rax, r10
    'ebcf', //         jmp store
    // fail:
    'bf7e000000', //   mov edi, 126
    'b8e7000000', //   mov eax, 231          exit_group
    '0f05', //         syscall
  ],
  arm64: [
    'e10b40f9', // ldr x1, [sp, #16]      the first argument
    '600c8092', // mov x0, #-100          AT_FDCWD
    '0201a0d2', // mov x2, #0x80000       O_RDONLY | O_CLOEXEC
    '080780d2', // mov x8, #56            openat
    '010000d4', // svc #0
    'e40300aa', // mov x4, x0
    '0000a2d2', // mov x0, #0x10000000    LIST_ADDRESS
    '0140a0d2', // mov x1, #0x2000000     as long as any list
    '620080d2', // mov x2, #3             PROT_READ | PROT_WRITE
    '430280d2', // mov x3, #0x12          MAP_PRIVATE | MAP_FIXED
    '050080d2', // mov x5, #0
    'c81b80d2', // mov x8, #222           mmap
    '010000d4', // svc #0
    '6003f8b7', // tbnz x0, #63, fail
    'e00304aa', // mov x0, x4
    '280780d2', // mov x8, #57            close
    '010000d4', // svc #0
    '1300a2d2', // mov x19, #0x10000000
    '730240f9', // ldr x19, [x19]
    // next:
    '680240a9', // ldp x8, x0, [x19]
    '610a41a9', // ldp x1, x2, [x19, #16]
    '631242a9', // ldp x3, x4, [x19, #32]
    '651a40f9', // ldr x5, [x19, #48]
    '8801f8b7', // tbnz x8, #63, sum
    '010000d4', // svc #0
    // store:
    '661e40f9', // ldr x6, [x19, #56]
    'c00000f9', // str x0, [x6]
    '8000f8b7', // tbnz x0, #63, negative
    'a00000b4', // cbz x0, zero
    '732a40f9', // ldr x19, [x19, #80]
    'f5ffff17', // b next
    // negative:
    '732240f9', // ldr x19, [x19, #64]
    'f3ffff17', // b next
    // zero:
    '732640f9', // ldr x19, [x19, #72]
    'f1ffff17', // b next
    // sum:
    '000040f9', // ldr x0, [x0]
    '002cc19a', // ror x0, x0, x1
    '0000028a', // and x0, x0, x2
    '0000038b', // add x0, x0, x3
    'f2ffff17', // b store
    // fail:
    'c00f80d2', // mov x0, #126
    'c80b80d2', // mov x8, #94            exit_group
    '010000d4', // svc #0
  ],
};

/** e_machine of ELF. */
const ELF_MACHINE: Partial<Record<NodeJS.Architecture, number>> = { x64: 62, arm64: 183 };
const PROGRAM_ADDRESS = 0x40_0000;
const ELF_HEADER_BYTES = 64;
const SEGMENT_HEADER_BYTES = 56;
const SEGMENT = { load: 1, stack: 0x6474_e551 } as const;
/** The fixed length of each errno text. The texts are stored highest errno first. */
export const ERROR_TEXT_BYTES = 64;
const LAST_ERROR = 133;
const READ = 4;
const WRITE = 2;
const EXECUTE = 1;

const TEXTS_OFFSET = ELF_HEADER_BYTES + 2 * SEGMENT_HEADER_BYTES;

/** The text of error n is n times ERROR_TEXT_BYTES before this address. */
export function errorTextsAddress(): number {
  return PROGRAM_ADDRESS + TEXTS_OFFSET + LAST_ERROR * ERROR_TEXT_BYTES;
}

function errorTexts(): Buffer {
  const known = getSystemErrorMap();
  const names = new Map(Object.entries(constants.errno).map(([name, number]) => [number, name]));
  const texts = Array.from({ length: LAST_ERROR }, (_, index) => {
    const number = LAST_ERROR - index;
    const text = known.get(-number)?.[1] ?? names.get(number) ?? `error ${number}`;
    return text.slice(0, ERROR_TEXT_BYTES - 1).padEnd(ERROR_TEXT_BYTES - 1);
  });
  return Buffer.from(texts.map((text) => `${text}\n`).join(''));
}

/** The executable file. Throws OrdinalError `ORD_ARCHITECTURE` for a processor without one. */
export function syscallRunnerProgram(architecture: NodeJS.Architecture = process.arch): Buffer {
  const code = MACHINE_CODE[architecture];
  const machine = ELF_MACHINE[architecture];
  if (code === undefined || machine === undefined) {
    const message = `pods cannot run on the CPU architecture ${architecture}`;
    throw new OrdinalError('ORD_ARCHITECTURE', message, {
      action: 'use an x64 or arm64 machine, or --nodes 0',
    });
  }
  const text = Buffer.from(code.join(''), 'hex');
  const texts = errorTexts();
  const start = TEXTS_OFFSET + texts.length;
  const length = start + text.length;
  const header = Buffer.alloc(ELF_HEADER_BYTES);
  header.write('\x7fELF\x02\x01\x01', 'latin1'); // 64 bits, little-endian
  header.writeUInt16LE(2, 16); // executable at a fixed address
  header.writeUInt16LE(machine, 18);
  header.writeUInt32LE(1, 20);
  header.writeBigUInt64LE(BigInt(PROGRAM_ADDRESS + start), 24);
  header.writeBigUInt64LE(BigInt(ELF_HEADER_BYTES), 32);
  header.writeUInt16LE(ELF_HEADER_BYTES, 52);
  header.writeUInt16LE(SEGMENT_HEADER_BYTES, 54);
  header.writeUInt16LE(2, 56);
  const load = segment({ type: SEGMENT.load, flags: READ | EXECUTE, length });
  const stack = segment({ type: SEGMENT.stack, flags: READ | WRITE, length: 0 });
  return Buffer.concat([header, load, stack, texts, text]);
}

function segment({ type, flags, length }: { type: number; flags: number; length: number }): Buffer {
  const header = Buffer.alloc(SEGMENT_HEADER_BYTES);
  header.writeUInt32LE(type, 0);
  header.writeUInt32LE(flags, 4);
  const address = BigInt(length === 0 ? 0 : PROGRAM_ADDRESS);
  header.writeBigUInt64LE(address, 16);
  header.writeBigUInt64LE(address, 24);
  header.writeBigUInt64LE(BigInt(length), 32);
  header.writeBigUInt64LE(BigInt(length), 40);
  header.writeBigUInt64LE(BigInt(length === 0 ? 16 : 0x10000), 48);
  return header;
}
