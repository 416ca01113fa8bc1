# Has the bytes of `cpuid` in many places. A `nop` follows each that is an instruction.

    .text
    .globl main
    .type main, @function
main:
    .cfi_startproc
    mov $0x0102a20f, %ecx       # within another instruction
    cpuid
    nop
    ret
    .cfi_endproc

    .type with_only_a_symbol, @function
with_only_a_symbol:
    mov $7, %eax
    cpuid
    nop
    mov $0xa20f, %edx
    ret
    .size with_only_a_symbol, . - with_only_a_symbol

    .type with_a_table, @function
with_a_table:
    .cfi_startproc
    xor %eax, %eax
    cpuid
    nop
    ret
    .byte 0x06, 0x07, 0xc3, 0xc3, 0xc3, 0x0f, 0xa2, 0x17, 0x27
    .cfi_endproc

    .balign 32
without_any_table:
    mov %edi, %eax
    mov %esi, %ecx
    cpuid
    nop
    mov %eax, (%r8)
    ret

    .section .rodata
    .byte 0xb8, 1, 0, 0, 0, 0x0f, 0xa2, 0xc3

    .section .note.GNU-stack, "", @progbits
