/** The constructor options that take part in a login. */
export type LoginOptions = object;
