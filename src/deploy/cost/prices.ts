/**
 * AWS list prices in US dollars, read in November 2026 from AWS's pricing pages and from published copies of its price
 * list. The free tier is ignored, because other workloads in the account may use it up.
 *
 * The eu-central-1 prices for DynamoDB and logs are older: they date from before November 2024, and the DynamoDB prices
 * were halved to match AWS's price cut at that time. Check them in the AWS Pricing Calculator.
 */
export interface Prices {
  readonly lambdaPerMillionRequests: number;
  /** The price for arm64 functions in Lambda's first pricing tier. */
  readonly lambdaPerGbSecond: number;
  /** On-demand capacity: one write unit for each KB of the written item. */
  readonly dynamoPerMillionWrites: number;
  /** On-demand capacity, strongly consistent: one read unit for each 4 KB of the item read. */
  readonly dynamoPerMillionReads: number;
  /** Per metric and month, prorated by the hours in which the metric is sent. */
  readonly metric: number;
  readonly metricCallPer1000: number;
  /** GetMetricData, billed by the number of metrics in each request. */
  readonly metricReadPer1000: number;
  /** Per standard-resolution alarm and month. */
  readonly alarm: number;
  readonly dashboard: number;
  /** Ingestion only. Storing the logs for 30 days costs less than a cent. */
  readonly logsPerGb: number;
  readonly schedulePerMillion: number;
  /** S3 Standard: per thousand PUT requests, and per GB-month. */
  readonly s3PutPer1000: number;
  readonly s3PerGb: number;
}

const US_EAST_1: Prices = {
  lambdaPerMillionRequests: 0.2,
  lambdaPerGbSecond: 0.0000133334,
  dynamoPerMillionWrites: 0.625,
  dynamoPerMillionReads: 0.125,
  metric: 0.3,
  metricCallPer1000: 0.01,
  metricReadPer1000: 0.01,
  alarm: 0.1,
  dashboard: 3,
  logsPerGb: 0.5,
  schedulePerMillion: 1,
  s3PutPer1000: 0.005,
  s3PerGb: 0.023,
};

export const PRICES: Readonly<Record<string, Prices>> = {
  'us-east-1': US_EAST_1,
  'eu-central-1': {
    ...US_EAST_1,
    dynamoPerMillionWrites: 0.7625,
    dynamoPerMillionReads: 0.1525,
    logsPerGb: 0.63,
    s3PutPer1000: 0.0054,
    s3PerGb: 0.0245,
  },
};

export const PRICES_AS_OF = '2026-11';
