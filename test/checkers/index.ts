/**
 * The history checkers, for tests that record in memory: `checkLinearizable` for single-key
 * operations and `checkListAppend` for transactions. Other types are exported by their own modules.
 * To check recorded files, see `main.ts`.
 */
export { CONSISTENCY_MODELS, type ConsistencyModel } from './anomaly.ts'
export {
  HistoryError,
  type Element,
  type ListStep,
  type ListTransaction,
  type Operation,
} from './history.ts'
export { checkLinearizable, type LinearizabilityOptions } from './linearizability.ts'
export { checkListAppend } from './list-append.ts'
export {
  registerModel,
  type RegisterResponse,
  type RegisterCall,
  type RegisterValue,
} from './register-model.ts'
export {
  storeModel,
  type StoreResponse,
  type StoreCall,
  type StoreState,
  type StoreValue,
} from './store-model.ts'
export { textModel, type TextResponse, type TextCall } from './text-model.ts'
