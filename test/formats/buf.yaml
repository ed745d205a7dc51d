# The rules of `npm run check:proto`. A field may be deleted only if its number is reserved.
version: v2
breaking:
  use: [FILE, FIELD_NO_DELETE_UNLESS_NUMBER_RESERVED]
  except: [FIELD_NO_DELETE]
