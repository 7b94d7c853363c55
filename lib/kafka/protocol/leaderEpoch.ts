/** Brokers count the leaders of a partition (KIP-320). This value stands for an epoch that is not known. */
export const NO_EPOCH = -1;
