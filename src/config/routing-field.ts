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
    v.description('Route 53 hosted zone id.'),
  ),
  name: v.pipe(
    text(
      /^([a-z0-9_]([a-z0-9-]{0,61}[a-z0-9])?\.)+[a-z]([a-z0-9-]{0,61}[a-z0-9])?$/,
      'a host name in lower case such as api.example.com',
    ),
    v.description('Name of two weighted records with the set identifiers blue and green.'),
  ),
  type: v.pipe(v.optional(oneOf(['A', 'AAAA', 'CNAME']), 'A'), v.description('Record type. Default A.')),
});

const verify = block({
  path: v.pipe(
    v.exactOptional(text(/^\/[!-~]{0,511}$/, 'a path that begins with / and has no spaces')),
    v.description('A page on the port that the load balancer forwards to. Default application.path.'),
  ),
  host: v.pipe(
    v.exactOptional(
      text(
        /^([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\.)*[a-z]([a-z0-9-]{0,61}[a-z0-9])?$/,
        'a host name in lower case such as shop.example.com',
      ),
    ),
    v.description("The Host header and TLS server name. Default the load balancer's address."),
  ),
  status: v.pipe(
    v.exactOptional(wholeNumber(200, 499, 'an HTTP status from 200 to 499')),
    v.description('The expected HTTP status. Default any 2xx.'),
  ),
});

export const routingField = v.pipe(
  v.optional(
    block({
      listener: v.pipe(
        v.optional(balancerArn('listener')),
        v.description(
          'ARN of the listener whose default action forwards to the active group: Application Load Balancer, or Network Load Balancer (experimental).',
        ),
      ),
      rule: v.pipe(
        v.optional(balancerArn('rule')),
        v.description('Instead of listener: ARN of the rule that forwards to the active group.'),
      ),
      classic: v.pipe(
        v.optional(text(/^[A-Za-z0-9]([A-Za-z0-9-]{0,30}[A-Za-z0-9])?$/, 'the name of a Classic Load Balancer')),
        v.description(
          'Instead of listener: name of a Classic Load Balancer attached to the active group (experimental).',
        ),
      ),
      record: v.pipe(
        v.optional(record),
        v.description('Instead of listener: weighted Route 53 records, one for each group (experimental).'),
      ),
      protocol: v.pipe(
        v.optional(oneOf(['http', 'https'])),
        v.description("Protocol of the Application Load Balancer's listener. Default http."),
      ),
      port: v.pipe(
        v.optional(port),
        v.description("Port of the Application Load Balancer's listener. Default 80, or 443 for https."),
      ),
      verify: v.pipe(
        v.optional(verify),
        v.description('The request that verifies a new group through the Application Load Balancer.'),
      ),
    }),
  ),
  v.description('What routes traffic to the active group.'),
);

export type RoutingEntry = NonNullable<v.InferOutput<typeof routingField>>;
