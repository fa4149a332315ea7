/** The package has no types. This file declares the part that the tests use. */
declare module 'dynalite' {
  import type { Server } from 'node:http';
  // biome-ignore lint/style/noDefaultExport: the package is CommonJS and exports one function.
  export default function dynalite(options: { readonly createTableMs: number }): Server;
}
