using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using ActorCluster.Http;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing.Patterns;
using Microsoft.AspNetCore.WebUtilities;

namespace ActorCluster.Routing;

/// <summary>
/// <c>GET /v1/openapi.json</c>: OpenAPI 3.1, made from the routes that are declared. A dependency on Microsoft.AspNetCore.OpenApi would
/// break applications that embed a node: it forces Microsoft.OpenApi 2 on them, with which Swashbuckle 9 throws a TypeLoadException at
/// their start, and those that reference an earlier patch of the package fail to restore (NU1605).
/// </summary>
internal sealed class OpenApiDocument
{
    public const string Path = "/v1/openapi.json";

    private const string Json = "application/json";

    private static readonly QueryParameter[] LevelHeaders =
    [
        QueryParameter.OneOf(ReadHeaders.Consistency, ReadHeaders.Levels),
        new(ReadHeaders.MaxAge, typeof(string)) { Description = "For a bounded read: 500ms, 2s" },
        ReadHeaders.MinRevision,
    ];

    private static readonly JsonSerializerOptions WithoutNulls = new() { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull };

    private readonly OpenApiSchemas _schemas = new();

    public static Task WriteAsync(HttpContext context, RouteTable routes)
    {
        var own = (context.Request.PathBase + context.Request.Path).ToString();
        var prefix = own[..own.LastIndexOf(Path, StringComparison.OrdinalIgnoreCase)];
        var document = new OpenApiDocument().Of(routes, prefix, isOwnServer: !RequestTarget.Of(context).IsInApplication);
        return HttpReplies.WriteAsync(context, JsonSerializer.SerializeToElement(document, WithoutNulls));
    }

    private static string MediaTypeOf(Type type) =>
        type == typeof(string) ? "text/plain" : type == typeof(byte[]) ? "application/octet-stream" : Json;

    /// <summary>The body of an answer. Forms without a media type are left out.</summary>
    private static object Content(string description, params (string? MediaType, JsonNode Schema)[] forms) => new
    {
        description,
        content = forms.Where(form => form.MediaType is not null)
            .ToDictionary(form => form.MediaType!, form => new { schema = form.Schema }),
    };

    private static object Request(bool required, params IEnumerable<(string MediaType, JsonObject Schema)> forms) =>
        new { required, content = forms.ToDictionary(form => form.MediaType, form => new { schema = form.Schema }) };

    private object Of(RouteTable routes, string prefix, bool isOwnServer)
    {
        var mapped =
            from route in routes.All.OfType<HttpRoute>()
            where route.About is not null && (isOwnServer || route.Place != RoutePlace.OwnServer)
            select (route.Path, Method: route.Method.ToLowerInvariant(), Operation: OperationOf(route.Path, route.About!));
        var gateway = routes.Gateway.OrderBy(route => route.Key, StringComparer.Ordinal)
            .Select(route => (Path: $"/v3/{route.Key}", Method: "post", Operation: OperationOf(route.Key, route.Value.Method)));
        return new
        {
            openapi = "3.1.0",
            info = new { title = "ActorCluster", version = typeof(OpenApiDocument).Assembly.GetName().Version!.ToString(3) },
            servers = new[] { new { url = prefix.Length > 0 ? prefix : "/" } },
            security = JsonNode.Parse("""[{}, {"password": []}, {"token": []}]"""),
            paths = (isOwnServer ? mapped.Concat(gateway) : mapped).GroupBy(route => route.Path)
                .ToDictionary(path => path.Key, path => path.ToDictionary(route => route.Method, route => route.Operation)),
            components = new
            {
                schemas = _schemas.ByName,
                securitySchemes = new
                {
                    password = new { type = "http", scheme = "basic" },
                    token = new { type = "http", scheme = "bearer" },
                },
            },
        };
    }

    private object OperationOf(string path, RouteDescription about)
    {
        var reply = about.IsRead ? _schemas.With(about.Reply, "proof", typeof(ReadProof))
            : about.CanBeUnchanged ? _schemas.With(about.Reply, Changes.Field, typeof(string))
            : _schemas.Of(about.Reply);
        (string?, JsonNode)[] forms = [(about.MediaType ?? MediaTypeOf(about.Reply), reply), (about.AlsoAs, _schemas.Of(typeof(string)))];
        var responses = about.Statuses.ToDictionary(status => $"{status}", status => Content(ReasonPhrases.GetReasonPhrase(status), forms));
        responses["default"] = Content(
            "A failure", (about.IsStrict ? null : Json, _schemas.Of(about.Failure)), (Problem.MediaType, _schemas.Of(typeof(Problem))));
        object[] parameters =
        [
            .. RoutePatternFactory.Parse(path).Parameters.Select(each => ParameterOf(each.Name, "path")),
            .. about.Query.Select(each => ParameterOf(each, "query")),
            .. about.Headers.Concat(about.IsRead ? LevelHeaders : []).Select(each => ParameterOf(each, "header")),
        ];
        var others = about.OtherBodies.Select(other => (other.MediaType, _schemas.Of(other.Body)));
        var requestBody = about.Body is { } body
            ? Request(!about.IsBodyOptional, others.Prepend((MediaTypeOf(body), _schemas.Of(body))))
            : null;
        return new { operationId = about.Id, summary = about.Summary, parameters, requestBody, responses };
    }

    private object OperationOf(string path, GrpcRoute route)
    {
        var (response, failure) = (_schemas.Of(route.Response, isGateway: true), _schemas.Of(typeof(RouteShapes.GatewayError)));
        return new
        {
            operationId = $"etcd{string.Concat(path.Split('/', '-').Select(word => char.ToUpperInvariant(word[0]) + word[1..]))}",
            summary = $"Calls {route.Path}",
            tags = new[] { "etcd" },
            parameters = Array.Empty<object>(),
            requestBody = Request(required: false, (Json, _schemas.Of(route.Request, isGateway: true))),
            responses = new Dictionary<string, object>
            {
                ["200"] = route.GivesMany
                    ? Content("A stream with one such object on each line", (Json, LineOf(response)))
                    : Content("OK", (Json, response)),
                ["default"] = Content("A failure", (Json, failure)),
            },
        };
    }

    /// <summary>A stream that breaks has sent its status already, so its last line has the error.</summary>
    private JsonObject LineOf(JsonObject response) =>
        OpenApiSchemas.ObjectOf([("result", response), ("error", _schemas.Of(typeof(RouteShapes.GatewayStreamError)))]);

    private object ParameterOf(QueryParameter parameter, string place) => new
    {
        name = parameter.Name,
        @in = place,
        required = parameter.IsRequired || place == "path",
        description = parameter.Description,
        schema = parameter.Choices.Count > 0 ? OpenApiSchemas.EnumOf(parameter.Choices) : _schemas.Of(parameter.Type),
    };
}
