/** @returns `undefined` for invalid JSON. No valid JSON text parses to that value. */
export const parseJson = (text: string): unknown => {
  try {
    return JSON.parse(text) as unknown;
  } catch {
    return undefined;
  }
};
