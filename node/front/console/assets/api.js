// The operator API, for the dashboard.

import { call } from '../web/src/core/http';
import { operatorToken as token, setOperatorToken } from '../web/src/core/operator';

export const operatorToken = { get: () => token.peek(), set: setOperatorToken };
export const asOperator = (path, bearer = token.peek()) => call('GET', path, undefined, { token: bearer });
export const part = encodeURIComponent;
