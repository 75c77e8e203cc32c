/** The validator's methods of `pb.Worker`. */
import type { World } from "@skein/base";
import { openConnection, parseGtidSet, parsePosition } from "@skein/mysql";
import type { Message, UnaryHandler } from "@skein/rpc";
import { endpointOf } from "../endpoint.ts";
import { asCodedError } from "../errors.ts";
import { text } from "../master/request.ts";
import { countErrors, type ErrorOperation, type ErrorState, listErrors, operateErrors } from "./error-rows.ts";
import type { SourceValidations } from "./source-validations.ts";
import type { SubtaskValidation } from "./subtask-validation.ts";

const listedErrorsMax = 1000;
const targetWaitMs = 10_000;

export function validatorMethods(world: World, validationsOf: () => SourceValidations): Record<string, UnaryHandler> {
  const method = (act: (validation: SubtaskValidation, request: Message, signal: AbortSignal) => Promise<Message>) => {
    return async (request: Message): Promise<Message> => {
      try {
        const validation = validationsOf().get(text(request, "taskName"));
        return { result: true, ...(await act(validation, request, AbortSignal.timeout(targetWaitMs))) };
      } catch (error) {
        return { result: false, msg: asCodedError(error).message };
      }
    };
  };
  const openTarget = ({ config }: SubtaskValidation, signal: AbortSignal) =>
    openConnection(world, endpointOf(config.to), { mode: "bytes", signal });

  return {
    GetWorkerValidatorStatus: method(async (validation, request, signal) => {
      await using target = await openTarget(validation, signal);
      validation.validator.errors = await countErrors(target, validation.config, signal);
      const wanted = text(request, "filterStatus");
      const tableStatuses = validation.tableStatuses().filter(({ stage }) => wanted === "InvalidStage" || stage === wanted);
      return { validators: [validation.status()], tableStatuses };
    }),
    GetValidatorError: method(async (validation, request, signal) => {
      await using target = await openTarget(validation, signal);
      const rows = await listErrors(target, validation.config, text(request, "errState") as ErrorState, listedErrorsMax + 1, signal);
      const msg = rows.length > listedErrorsMax ? `source ${validation.config.sourceId} has more errors than these ${listedErrorsMax}` : "";
      return { msg, error: rows.slice(0, listedErrorsMax).map(({ stored: _stored, ...shown }) => shown) };
    }),
    OperateValidatorError: method(async (validation, request, signal) => {
      const op = text(request, "op");
      if (op === "InvalidErrOp") return { result: false, msg: "the operation must be ignore, resolve or clear" };
      await using target = await openTarget(validation, signal);
      const ids = request["isAllError"] === true ? "all" : [text(request, "errId")];
      await operateErrors(target, validation.config, op as ErrorOperation, ids, signal);
      validation.validator.errors = await countErrors(target, validation.config, signal);
      return {};
    }),
    UpdateValidator: method(async ({ validator, config }, request) => {
      const position = text(request, "binlogPos");
      const gtids = config.enableGtid ? text(request, "binlogGTID") : "";
      // Both throw on invalid text.
      if (position !== "") parsePosition(position);
      if (config.flavor !== "") parseGtidSet(gtids, config.flavor);
      validator.cutover = { position, gtids };
      return {};
    }),
  };
}
