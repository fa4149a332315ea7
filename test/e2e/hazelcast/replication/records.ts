/** Sessions as nested compact records, as written by an application that knows their classes. */
import { Client, type CompactReader, type CompactSerializer, type CompactWriter } from 'hazelcast-client';
import type { ClusterAddresses } from '../../../../src/sessions/hazelcast/members.ts';

export class Device {
  readonly name: string;
  constructor(name: string) {
    this.name = name;
  }
}

export class Session {
  readonly user: string;
  readonly device: Device;
  constructor(user: string, device: Device) {
    this.user = user;
    this.device = device;
  }
}

class DeviceSerializer implements CompactSerializer<Device> {
  readonly typeName: string;
  constructor(typeName: string) {
    this.typeName = typeName;
  }
  getClass = (): typeof Device => Device;
  getTypeName = (): string => this.typeName;
  read = (reader: CompactReader): Device => new Device(reader.readString('name') ?? '');
  write = (writer: CompactWriter, { name }: Device): void => writer.writeString('name', name);
}

class SessionSerializer implements CompactSerializer<Session> {
  readonly typeName: string;
  constructor(typeName: string) {
    this.typeName = typeName;
  }
  getClass = (): typeof Session => Session;
  getTypeName = (): string => this.typeName;
  read = (reader: CompactReader): Session =>
    new Session(reader.readString('user') ?? '', reader.readCompact<Device>('device')!);
  write = (writer: CompactWriter, { user, device }: Session): void => {
    writer.writeString('user', user);
    writer.writeCompact('device', device);
  };
}

/**
 * @param release a suffix for the record type names, so that each application release has types that are new to the
 *   cluster
 */
export const applicationOf = async ({ cluster, port, addresses }: ClusterAddresses, release: string): Promise<Client> =>
  await Client.newHazelcastClient({
    clusterName: cluster,
    network: { clusterMembers: addresses.map((address) => `${address}:${port}`) },
    serialization: {
      compact: {
        serializers: [new DeviceSerializer(`device-${release}`), new SessionSerializer(`session-${release}`)],
      },
    },
    properties: { 'hazelcast.logging.level': 'OFF' },
  });
