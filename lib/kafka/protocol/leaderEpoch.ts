/**
 * The value for an unknown leader epoch. A partition's leader epoch increases with every change of leader (KIP-320).
 */
export const NO_EPOCH = -1;
