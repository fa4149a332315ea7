/** Returns the value of `promise`, or `late` if it has not settled within `ms`. */
export const within = async <T>(promise: Promise<T>, ms: number): Promise<T | 'late'> => {
  const late = Promise.withResolvers<'late'>();
  // A busy Node.js process runs overdue timers before it reads its sockets. `setImmediate` lets a response that has
  // already arrived win over the timeout.
  const timer = setTimeout(() => setImmediate(() => late.resolve('late')), ms);
  try {
    return await Promise.race([promise, late.promise]);
  } finally {
    clearTimeout(timer);
  }
};
