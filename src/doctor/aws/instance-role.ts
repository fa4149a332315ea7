/** Reads what the role of an instance profile may do. Each function throws CallFailed. */
import { GetInstanceProfileCommand, IAMClient, SimulatePrincipalPolicyCommand } from '@aws-sdk/client-iam';
import { GetServiceSettingCommand } from '@aws-sdk/client-ssm';
import { call, hasCode, recover } from '../../aws/sdk/call.ts';
import type { FleetParts } from '../../aws/sdk/clients.ts';
import { denialIn, IAM_ATTEMPTS } from './simulation.ts';

type RoleClients = FleetParts['clients'];

/** @returns the ARNs of the profile's roles, of which there is at most one; `null`: the profile does not exist */
export const readProfileRoles = async (
  { options }: RoleClients,
  InstanceProfileName: string,
  abortSignal: AbortSignal,
): Promise<readonly string[] | null> => {
  const command = new GetInstanceProfileCommand({ InstanceProfileName });
  const response = new IAMClient(options(IAM_ATTEMPTS)).send(command, { abortSignal });
  const found = await recover(call('iam:GetInstanceProfile', response), hasCode(/^NoSuchEntity/), null);
  return found && (found.InstanceProfile?.Roles ?? []).flatMap(({ Arn }) => Arn ?? []);
};

/**
 * Returns the actions that the role is certainly denied. A denial is left out if it depends on a condition that the
 * simulator cannot evaluate, or on a service control policy.
 */
export const findDeniedActions = async (
  { options }: RoleClients,
  role: string,
  { actions, resource }: { readonly actions: readonly string[]; readonly resource: string },
  abortSignal: AbortSignal,
): Promise<readonly string[]> => {
  const input = { PolicySourceArn: role, ActionNames: [...actions], ResourceArns: [resource] };
  const client = new IAMClient(options(IAM_ATTEMPTS));
  const response = client.send(new SimulatePrincipalPolicyCommand(input), { abortSignal });
  const { EvaluationResults = [] } = await call('iam:SimulatePrincipalPolicy', response);
  return EvaluationResults.filter(({ MissingContextValues = [] }) => MissingContextValues.length === 0)
    .flatMap((result) => denialIn(role, result))
    .filter(({ by }) => by !== 'organization')
    .map(({ action }) => action);
};

/** Whether Default Host Management Configuration is on, with which the SSM agent needs nothing of the instance's role. */
export const hasDefaultHostManagement = async (
  { retried }: RoleClients,
  abortSignal: AbortSignal,
): Promise<boolean> => {
  const SettingId = '/ssm/managed-instance/default-ec2-instance-management-role';
  const response = retried.ssm.send(new GetServiceSettingCommand({ SettingId }), { abortSignal });
  const { ServiceSetting } = await call('ssm:GetServiceSetting', response);
  return ServiceSetting?.Status === 'Customized';
};
