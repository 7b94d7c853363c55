import { describeNestProgram } from '../support/nest/describeNestProgram';

for (const version of ['11.0.20', '11.2.12', '12.6.3']) describeNestProgram(version);
