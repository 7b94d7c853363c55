import { describeNestProgram } from '../support/nest/describeNestProgram';

describeNestProgram('10.4.22');
