/**
 * Generates Terraform code for the probers' security group and ingress rules, for teams that manage security groups
 * with Terraform. If Quorate's stack added the rules to a Terraform group with inline rules, Terraform would remove
 * them again.
 */
import type { IngressRule } from '../../../deploy/ingress.ts';

const PROBERS = 'aws_security_group.quorate_probers.id';

export const securityGroupLines = (vpc: string): readonly string[] => [
  "# The probers' security group. Write its id into deploy.securityGroup of the fleets file.",
  'resource "aws_security_group" "quorate_probers" {',
  '  name_prefix = "quorate-probers-"',
  `  vpc_id      = "${vpc}"`,
  '  egress {',
  '    protocol    = "tcp"',
  '    from_port   = 0',
  '    to_port     = 65535',
  '    cidr_blocks = ["0.0.0.0/0"]',
  '  }',
  '}',
];

/** @param source the probers' security group, if it already exists */
export const ruleLines = (rules: readonly IngressRule[], source?: string): readonly string[] =>
  rules.flatMap(({ group, fromPort, toPort }) => [
    `resource "aws_vpc_security_group_ingress_rule" "quorate_${group.slice('sg-'.length)}_${fromPort}" {`,
    `  security_group_id            = "${group}"`,
    `  referenced_security_group_id = ${source === undefined ? PROBERS : `"${source}"`}`,
    '  ip_protocol                  = "tcp"',
    `  from_port                    = ${fromPort}`,
    `  to_port                      = ${toPort}`,
    '}',
  ]);
