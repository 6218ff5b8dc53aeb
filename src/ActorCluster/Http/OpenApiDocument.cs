using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Schema;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;

namespace ActorCluster.Http;

/// <summary>What the OpenAPI document says of a route, as metadata of its endpoint.</summary>
/// <param name="Summary">What it does.</param>
/// <param name="Reply">The body of its answer.</param>
/// <param name="Body">The body of its request, if it has one.</param>
/// <param name="Query">Its query parameters.</param>
internal sealed record RouteDescription(string Summary, Type Reply, Type? Body = null, params string[] Query)
{
    /// <summary>It may answer 201.</summary>
    public bool Creates { get; init; }

    /// <summary>Older clients call it: its failures are <c>application/json</c>, and it ignores unknown parameters.</summary>
    public bool HasPlainErrors { get; init; }
}

/// <summary>
/// <c>GET /v1/openapi.json</c>: OpenAPI 3.1, made from the routes that are mapped. ASP.NET's own generator passes over plain request
/// delegates, and would need its services in every application that maps these routes.
/// </summary>
internal static class OpenApiDocument
{
    private const string Path = "/v1/openapi.json";

    public static void Map(IEndpointRouteBuilder web) => web.MapGet(Path, context =>
    {
        var own = (context.Request.PathBase + context.Request.Path).ToString();
        var prefix = own[..own.LastIndexOf(Path, StringComparison.OrdinalIgnoreCase)];
        return HttpReplies.WriteAsync(context, Of(web.DataSources.SelectMany(source => source.Endpoints).OfType<RouteEndpoint>(), prefix));
    });

    private static object Of(IEnumerable<RouteEndpoint> endpoints, string prefix)
    {
        var schemas = new Schemas();
        var served = endpoints.Where(endpoint => !IsGrpc(endpoint.RoutePattern.RawText!));
        var paths = served.GroupBy(endpoint => endpoint.RoutePattern.RawText!.Replace("*", "", StringComparison.Ordinal)).ToDictionary(
            path => path.Key,
            path => (from endpoint in path
                     from method in endpoint.Metadata.GetMetadata<HttpMethodMetadata>()?.HttpMethods ?? []
                     select (method.ToLowerInvariant(), OperationOf(endpoint, schemas))).ToDictionary());
        return new
        {
            openapi = "3.1.0",
            info = new { title = "ActorCluster", version = typeof(OpenApiDocument).Assembly.GetName().Version!.ToString(3) },
            servers = new[] { new { url = prefix.Length > 0 ? prefix : "/" } },
            paths,
            components = new { schemas = schemas.ByName },
        };
    }

    private static Dictionary<string, object> OperationOf(RouteEndpoint endpoint, Schemas schemas)
    {
        var about = endpoint.Metadata.GetMetadata<RouteDescription>();
        var failure = about is { HasPlainErrors: false }
            ? schemas.Content("A failure", typeof(Problem), Problem.MediaType)
            : schemas.Content($"A failure; problem details if Accept names {Problem.MediaType}", typeof(PlainError));
        Dictionary<string, object> responses = new() { ["default"] = failure };
        Dictionary<string, object> operation = new()
        {
            ["parameters"] = endpoint.RoutePattern.Parameters.Select(each => Parameter(each.Name, "path"))
                .Concat((about?.Query ?? []).Select(name => Parameter(name, "query"))),
            ["responses"] = responses,
        };
        if (about is null)
        {
            responses["2XX"] = new { description = "Done" };
            return operation;
        }

        operation["summary"] = about.Summary;
        responses["200"] = schemas.Content("Done", about.Reply);
        if (about.Creates)
        {
            responses["201"] = schemas.Content("Created", about.Reply);
        }

        if (about.Body is { } body)
        {
            operation["requestBody"] = schemas.Content("JSON", body);
        }

        return operation;
    }

    /// <summary>The path of a gRPC method begins with PACKAGE.SERVICE, or with a placeholder for unknown services.</summary>
    private static bool IsGrpc(string path) => path.TrimStart('/').Split('/')[0].AsSpan().ContainsAny('.', '{');

    private static object Parameter(string name, string place) =>
        new { name, @in = place, required = place == "path", schema = new { type = "string" } };

    private sealed class Schemas
    {
        private readonly JsonSerializerOptions _json = new()
        {
            PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
            TypeInfoResolver = new DefaultJsonTypeInfoResolver(),
        };

        public Dictionary<string, JsonNode> ByName { get; } = [];

        public object Content(string description, Type type, string mediaType = "application/json") =>
            new { description, content = new Dictionary<string, object> { [mediaType] = new { schema = Reference(type.Name, type) } } };

        private JsonObject Reference(string name, Type type)
        {
            ByName[name] = ByName.GetValueOrDefault(name) ?? _json.GetJsonSchemaAsNode(type, new JsonSchemaExporterOptions
            {
                TreatNullObliviousAsNonNullable = true,
                TransformSchemaNode = (at, schema) =>
                    at.TypeInfo.Type == typeof(EventReply) ? Reference("Event", typeof(EventReply.Shape))
                    : schema is JsonValue ? new JsonObject() // "true" means any value too, but many generators refuse it.
                    : schema,
            });
            return new JsonObject { ["$ref"] = $"#/components/schemas/{name}" };
        }
    }
}
