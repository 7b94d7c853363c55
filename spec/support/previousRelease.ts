/** The commit of release 1.0.0. Its programs must work with this version, and its members must share a group with ours. */
export const PREVIOUS_RELEASE = 'bed33dd9';
