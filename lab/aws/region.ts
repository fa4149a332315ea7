/** The lab's AWS region: moto, the gateway in front of it, and all background processes. */

import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { PLAN } from '../run/interfaces.ts';
import { type Gateway, startGateway } from './gateway/gateway.ts';
import { startMoto } from './gateway/moto.ts';
import { startPrivateGateway } from './gateway/private-gateway.ts';
import type { Region, RegionOptions } from './region-types.ts';
import { createServices } from './services.ts';

export type { Region, RegionOptions };

/** How often the Auto Scaling loop runs; AWS does not publish its own interval. */
const SCALING_EVERY_MS = 500;

/** @throws when moto does not start or the address cannot be bound; nothing is left running then. */
export const startRegion = async (options: RegionOptions): Promise<Region> => {
  mkdirSync(options.logFolder, { recursive: true });
  const start = options.startMoto ?? startMoto;
  const moto = await start(options.python, join(options.logFolder, 'moto.log'));
  const endpoints = { all: '', dynamodb: '', s3: '' };
  const services = createServices(options, moto.send, () => endpoints);
  const listen = options.listen ?? { host: PLAN.endpoint, port: PLAN.endpointPort };
  const at = (port: number) => ({ host: listen.host, port: listen.port === 0 ? 0 : port });
  const gateways: Gateway[] = [];
  try {
    gateways.push(await startGateway(listen, services.dispatch));
    gateways.push(await startPrivateGateway(at(PLAN.dynamodbPort), 'dynamodb', services.dispatch));
    gateways.push(await startPrivateGateway(at(PLAN.s3Port), 's3', services.dispatch));
  } catch (error) {
    services.stop();
    await Promise.all(gateways.map(async (each) => await each.stop()));
    await moto.stop();
    throw error;
  }
  endpoints.all = gateways[0]?.endpoint ?? '';
  endpoints.dynamodb = gateways[1]?.endpoint ?? '';
  endpoints.s3 = gateways[2]?.endpoint ?? '';
  const timer = setInterval(services.tick, options.scalingEveryMs ?? SCALING_EVERY_MS);
  return {
    ...services,
    endpoint: endpoints.all,
    stop: async () => {
      clearInterval(timer);
      services.stop();
      await services.lambda.stop();
      await Promise.all(gateways.map(async (each) => await each.stop()));
      await moto.stop();
    },
  };
};
