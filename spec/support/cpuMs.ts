/** Returns the CPU time that this process has used so far, as the sum of user and system time. */
export function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}
