using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorCluster.Access;
using ActorCluster.Client.ReadModels;
using ActorCluster.Http;
using ActorCluster.ReadModels.Parameters;
using ActorCluster.ReadModels.Queries;
using ActorCluster.Settings;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.ReadModels.Routes;

/// <summary><c>/v1/query</c>: read-only SQL on the read models.</summary>
internal sealed class QueryApi(QueryService queries, AccessGate gate, QuerySettings settings)
{
    public const string AcceptIncomplete = "acceptIncomplete";

    private const string ParameterPrefix = "param.";

    private int MaxRows => settings.MaxRows;

    /// <summary><c>GET /v1/query?sql=&amp;param.NAME=&amp;maxRows=&amp;format=&amp;acceptIncomplete=</c>.</summary>
    public Task GetAsync(HttpContext context)
    {
        var query = context.Request.Query;
        var sql = query["sql"].ToString() is { Length: > 0 } text
            ? text
            : throw new BadRequestException("the query parameter sql is missing: give a SELECT");
        int? maxRows = !query.ContainsKey("maxRows") ? null
            : int.TryParse(query["maxRows"], CultureInfo.InvariantCulture, out var rows) && rows >= 1 && rows <= MaxRows ? rows
            : throw new BadRequestException($"the query parameter maxRows must be from 1 to {MaxRows}");
        var parameters = query.Where(each => each.Key.StartsWith(ParameterPrefix, StringComparison.Ordinal))
            .ToDictionary(each => each.Key[ParameterPrefix.Length..], object? (each) => each.Value.Count == 1
                ? each.Value.ToString()
                : throw new BadRequestException($"the query parameter {PlainText.OneLine(each.Key)} is given {each.Value.Count} times"));
        return AnswerAsync(context, sql, parameters, maxRows);
    }

    /// <summary><c>POST /v1/query?format=&amp;acceptIncomplete=</c>: {"sql", "parameters", "maxRows"}.</summary>
    public async Task PostAsync(HttpContext context)
    {
        QueryParameters.AllowOnly(context, "format", AcceptIncomplete);
        var body = await JsonBodies.ReadObjectAsync(context, "sql", "parameters", "maxRows");
        Dictionary<string, object?> parameters = [];
        if (JsonBodies.Optional(body, "parameters") is { } given)
        {
            if (given.ValueKind != JsonValueKind.Object)
            {
                throw new BadRequestException("\"parameters\" must be an object, such as {\"id\": 7} for $id");
            }

            foreach (var parameter in given.EnumerateObject())
            {
                parameters[JsonBodies.NameOf(parameter)] = ValueOf(parameter.Value, parameter.Name);
            }
        }

        int? maxRows = JsonBodies.Optional(body, "maxRows") is null ? null : (int)JsonBodies.Number(body, "maxRows", 1, MaxRows);
        await AnswerAsync(context, JsonBodies.Text(body, "sql"), parameters, maxRows);
    }

    private static object? ValueOf(JsonElement value, string name) =>
        value.ValueKind == JsonValueKind.String ? JsonBodies.TextOf(value, name) : ParameterValues.Of(value);

    private static bool WantsCsv(HttpContext context) => context.Request.Query["format"].ToString().ToLowerInvariant() switch
    {
        "" => context.Request.Headers.Accept.ToString().StartsWith("text/csv", StringComparison.OrdinalIgnoreCase),
        "csv" => true,
        "json" => false,
        _ => throw new BadRequestException("the query parameter format must be json or csv"),
    };

    private static async Task WriteCsvAsync(HttpContext context, QueryTable table)
    {
        context.Response.ContentType = "text/csv; charset=utf-8";
        context.Response.Headers["actorcluster-truncated"] = table.IsTruncated ? "true" : "false";
        if (table.Stale.Count > 0)
        {
            context.Response.Headers["actorcluster-stale"] = string.Join(',', table.Stale.Select(Uri.EscapeDataString));
        }

        if (table.Skipped.Count > 0)
        {
            context.Response.Headers["actorcluster-skipped"] =
                string.Join(',', table.Skipped.Select(model => $"{Uri.EscapeDataString(model.Key)}={model.Value}"));
        }

        foreach (var rows in table.Rows.Prepend(table.Columns).Chunk(100))
        {
            await context.Response.WriteAsync(string.Concat(rows.Select(QueryCsv.Line)), context.RequestAborted);
        }
    }

    private async Task AnswerAsync(HttpContext context, string sql, Dictionary<string, object?> parameters, int? maxRows)
    {
        try
        {
            var (isCsv, rights) = (WantsCsv(context), new QueryRights(gate.GrantsOf(context)));
            var acceptsIncomplete = QueryParameters.Flag(context.Request, AcceptIncomplete) ?? false;
            var table = await queries.RunAsync(
                sql, parameters, maxRows ?? MaxRows, HttpReads.LevelOf(context), rights, context.RequestAborted);
            var cutAfter = table.IsTruncated && maxRows is null ? table.Rows.Count : (int?)null;
            if (!acceptsIncomplete && IncompleteResults.Describe(cutAfter, table.Skipped) is { } gap)
            {
                throw new BadRequestException($"{gap}. To read it anyway, add {AcceptIncomplete}=true, or --accept-incomplete");
            }

            ReadHeaders.Prove(context.Response.Headers, table.Proof!);
            var (stale, skipped) = (table.Stale.Count == 0 ? null : table.Stale, table.Skipped.Count == 0 ? null : table.Skipped);
            var json = new QueryReply(table.Columns, table.Rows, table.IsTruncated, stale, skipped);
            await (isCsv ? WriteCsvAsync(context, table) : HttpReads.WriteAsync(context, table.Proof!, json));
        }
        catch (QueryRefusedException refusal)
        {
            throw new BadRequestException(refusal.Message);
        }
        catch (QueryDeniedException denial)
        {
            await HttpReplies.FailAsync(context, StatusCodes.Status403Forbidden, Client.ErrorCodes.PermissionDenied, denial.Message);
        }
    }

    internal sealed record QueryReply(
        IReadOnlyList<string> Columns,
        IReadOnlyList<IReadOnlyList<object?>> Rows,
        bool Truncated,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] IReadOnlyList<string>? Stale = null,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] IReadOnlyDictionary<string, long>? Skipped = null);
}
