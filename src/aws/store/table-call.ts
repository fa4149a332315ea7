/** Wraps a call to the state table. Missing credentials and a missing table get their own messages. */
import { StoreUnavailable } from '../../controller/errors.ts';
import { CallFailed, isAbsent, isCredentialsError } from '../sdk/call.ts';
import { notDeployed } from '../sdk/failure.ts';

/** @param response from `call` or `pagesOf`. @throws StoreUnavailable, caused by a CallFailed */
export const ofTable = async <T>(table: string, response: Promise<T>): Promise<T> => {
  try {
    return await response;
  } catch (error) {
    if (!(error instanceof CallFailed)) throw error;
    throw new StoreUnavailable(errorMessageOf(error, table), { cause: error });
  }
};

const errorMessageOf = (error: CallFailed, table: string): string => {
  if (isAbsent(error)) return notDeployed(`table ${table}`);
  return isCredentialsError(error) ? error.message : `the state store cannot be used: ${error.message}`;
};
