/** The commit of version 1.2.0, with which the benchmarks compare. */
export const PREVIOUS_RELEASE = 'ce6523ba';

/** All releases since 1.0.0. Their programs must work with this version, and their members must share a group with ours. */
export const RELEASES = ['bed33dd9', '060899eb', PREVIOUS_RELEASE];
