/**
 * An AWS API error. The error code determines which exception the SDK throws, and the HTTP status determines whether
 * the SDK retries.
 */
export class AwsError extends Error {
  readonly code: string;
  readonly status: number;

  constructor(code: string, message: string, status = 400) {
    super(message);
    this.name = 'AwsError';
    this.code = code;
    this.status = status;
  }
}
