/** Formats a duration for display: in seconds below ten minutes, and in larger units from there on. */

export const seconds = (ms: number): string => {
  const inSeconds = Math.round(ms / 100) / 10;
  if (inSeconds < 600) return `${inSeconds} s`;
  const minutes = Math.round(inSeconds / 60);
  if (minutes < 120) return `${minutes} min`;
  const hours = Math.round(minutes / 60);
  return hours < 48 ? `${hours} h` : `${Math.round(hours / 24)} days`;
};
