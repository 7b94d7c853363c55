/** Why a coordinator refuses a request. The wording differs from Kafka's. */
export class Refusal {
  readonly errorCode: number;
  readonly errorMessage: string | null;

  constructor(errorCode: number, errorMessage: string | null = null) {
    this.errorCode = errorCode;
    this.errorMessage = errorMessage;
  }
}
