/** An error code and message with which the coordinator rejects a request. The messages differ from real Kafka's. */
export class Refusal {
  readonly errorCode: number;
  readonly errorMessage: string | null;

  constructor(errorCode: number, errorMessage: string | null = null) {
    this.errorCode = errorCode;
    this.errorMessage = errorMessage;
  }
}
