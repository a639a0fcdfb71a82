// Global types for the JSDoc of the pages. `make lint` generates the namespace `Api` from the OpenAPI document.

/** `T` with the optional fields `K` present. */
type With<T, K extends keyof T> = T & Required<Pick<T, K>>;

/** The names of the fields of `T` that hold a number. */
type NumberField<T> = { [K in keyof T]-?: NonNullable<T[K]> extends number ? K : never }[keyof T];

/** What a failed request throws: the class Problem of api.js. */
type RequestError = Error & With<Pick<Api.Problem, "status" | "code" | "maybe_applied" | "errors" | "passkey_ids">, "passkey_ids">;

/** A column for table() in ui.js. */
interface Column<Row> {
  name: string;
  class?: string;
  width?: string;
  starts_down?: boolean;
  value: (row: Row) => unknown;
  view?: (row: Row) => unknown;
  words?: (row: Row) => unknown;
}

// Requests share the next three schemas, so the document marks fields as optional that every response has.
type LoginRule = With<Api.LoginRule, "public" | "role" | "groups">;
type LoginHost = Omit<With<Api.LoginHost, "upstreams">, "rules"> & { rules: LoginRule[] };
type Application = Omit<With<Api.Application, keyof Api.ApplicationSettings>, "hosts"> & { hosts: LoginHost[] };

/** The values in `app.data` that the pages about applications read with known(), by name. */
interface ApplicationData {
  access_points: Api.AccessPointsResponse;
  activity: Api.ActivitySummary;
  application: Application;
  application_activity: Api.ApplicationActivity;
  applications: Application[];
  clients: Api.ApplicationClients;
  errors: Api.RecentErrors;
  slow: Api.SlowCommands;
  status: Api.ClusterStatus;
  survey: Api.KeySurvey;
  surveys: Map<string, Api.KeySurvey | null>;
}
