//! Has no code. Its manifest gives every build of this workspace the same features of its dependencies.
