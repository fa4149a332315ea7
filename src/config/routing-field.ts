/** The `routing` block of a fleet: one of four kinds of routing traffic to the active group. */
import * as v from 'valibot';
import { BALANCER_ARNS, balancerProblem } from './balancer-arn.ts';
import { block, oneOf, port, text, wholeNumber } from './schema-parts.ts';
import { allowed } from './wording.ts';

const balancerArn = (kind: keyof typeof BALANCER_ARNS) =>
  v.pipe(
    v.string(allowed(BALANCER_ARNS[kind].allowed)),
    v.check(
      (arn) => balancerProblem(kind, arn) === null,
      (issue) => `found ${JSON.stringify(issue.input)}; ${balancerProblem(kind, issue.input)}`,
    ),
  );

const record = block({
  zone: v.pipe(
    text(/^Z[A-Z0-9]{1,31}$/, 'the id of a hosted zone such as Z0123456789ABCDEFGHIJ'),
    v.description('The id of the Route 53 hosted zone.'),
  ),
  name: v.pipe(
    text(
      /^([a-z0-9_]([a-z0-9-]{0,61}[a-z0-9])?\.)+[a-z]([a-z0-9-]{0,61}[a-z0-9])?$/,
      'a host name in lower case such as api.example.com',
    ),
    v.description('The name of the two weighted records. Their set identifiers must be blue and green.'),
  ),
  type: v.pipe(v.optional(oneOf(['A', 'AAAA', 'CNAME']), 'A'), v.description('The type of the records. Default A.')),
});

const verify = block({
  path: v.pipe(
    v.exactOptional(text(/^\/[!-~]{0,511}$/, 'a path that begins with / and has no spaces')),
    v.description(
      'The path to request. It must be served on the port that the load balancer forwards to. Default application.path.',
    ),
  ),
  host: v.pipe(
    v.exactOptional(
      text(
        /^([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\.)*[a-z]([a-z0-9-]{0,61}[a-z0-9])?$/,
        'a host name in lower case such as shop.example.com',
      ),
    ),
    v.description("The Host header and TLS server name. If you omit it, the load balancer's address is used."),
  ),
  status: v.pipe(
    v.exactOptional(wholeNumber(200, 499, 'an HTTP status from 200 to 499')),
    v.description('The expected HTTP status. If you omit it, any 2xx passes.'),
  ),
});

/** The ARN is used in an IAM policy, so it may have no wildcard. */
const userPool = text(
  /^arn:aws:cognito-idp:[a-z0-9-]+:[0-9]{12}:userpool\/[a-z0-9-]+_[A-Za-z0-9]+$/,
  'the ARN of a Cognito user pool, arn:aws:cognito-idp:...:userpool/...',
);

export const routingField = v.pipe(
  v.optional(
    block({
      listener: v.pipe(
        v.optional(balancerArn('listener')),
        v.description(
          'The ARN of the Application Load Balancer listener whose default action forwards to the active group. A Network Load Balancer listener is experimental.',
        ),
      ),
      rule: v.pipe(
        v.optional(balancerArn('rule')),
        v.description('Instead of listener: the ARN of the rule that forwards to the active group.'),
      ),
      classic: v.pipe(
        v.optional(text(/^[A-Za-z0-9]([A-Za-z0-9-]{0,30}[A-Za-z0-9])?$/, 'the name of a Classic Load Balancer')),
        v.description(
          'Instead of listener: the name of a Classic Load Balancer attached to the active group (experimental).',
        ),
      ),
      record: v.pipe(
        v.optional(record),
        v.description('Instead of listener: weighted Route 53 records, one for each group (experimental).'),
      ),
      protocol: v.pipe(
        v.optional(oneOf(['http', 'https'])),
        v.description("The protocol of the Application Load Balancer's listener. Default http."),
      ),
      port: v.pipe(
        v.optional(port),
        v.description(
          "The port of the Application Load Balancer's listener. If you omit it, 80 is used for http and 443 for https.",
        ),
      ),
      userPools: v.pipe(
        v.optional(v.array(userPool, allowed('a list of ARNs of Cognito user pools'))),
        v.description(
          "The ARNs of the Cognito user pools with which the switched listeners and rules authenticate users. In act mode, the controller may read these pools' app clients, including their secrets.",
        ),
      ),
      verify: v.pipe(
        v.optional(verify),
        v.description(
          'The request that Quorate sends through the Application Load Balancer to verify the new cluster, before users reach it.',
        ),
      ),
    }),
  ),
  v.description('The listener, rule or record that a failover changes to move the traffic.'),
);

export type RoutingEntry = NonNullable<v.InferOutput<typeof routingField>>;
