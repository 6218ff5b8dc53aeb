using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ActorCluster.Core.Events;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ActorCluster.Http;

/// <summary>Reads the parts of requests about topics and groups. What is wrong is a <see cref="BadRequestException"/>.</summary>
internal static class EventRequests
{
    public const int DefaultPage = 100;

    private const long LongestWaitMs = 60_000;

    /// <summary>A mistyped option must not become a topic without it.</summary>
    private static readonly JsonSerializerOptions Strict = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
        TypeInfoResolver = new DefaultJsonTypeInfoResolver(),
    };

    private static readonly JsonElement Empty = JsonElement.Parse("{}");

    public static string Topic(this HttpContext context) => (string)context.Request.RouteValues["topic"]!;

    public static string Group(this HttpContext context) => (string)context.Request.RouteValues["group"]!;

    public static TimeSpan WaitOf(long waitMs) => TimeSpan.FromMilliseconds(Math.Clamp(waitMs, 0, LongestWaitMs));

    /// <summary>A request without a body has an empty object.</summary>
    public static async Task<T> BodyAsync<T>(this HttpContext context)
    {
        var isEmpty = context.Request.ContentLength == 0 || context.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody == false;
        var body = isEmpty ? Empty : await JsonBodies.ReadAsync(context);
        try
        {
            return body.Deserialize<T>(Strict) ?? throw new JsonException();
        }
        catch (JsonException cause)
        {
            throw new BadRequestException(ProblemIn(body, typeof(T), "the body") ?? $"the body has a wrong value at {cause.Path}");
        }
    }

    public static long? QueryNumber(this HttpContext context, string name) => context.Request.Query[name].ToString() switch
    {
        "" => null,
        var text when long.TryParse(text, out var number) && number >= 0 => number,
        var text => throw new BadRequestException($"the query parameter {name} is '{text}'; it must be a whole number, 0 or more"),
    };

    public static StartAt From(this HttpContext context) =>
        context.Request.Query["from"].ToString() is { Length: > 0 } text ? StartOf("the query parameter from", text) : StartAt.First;

    public static StartAt StartOf(string name, JsonElement json) =>
        StartOf($"\"{name}\"", json.ValueKind == JsonValueKind.String ? JsonBodies.TextOf(json, name) : json.GetRawText());

    private static StartAt StartOf(string what, string text) => StartAt.Parse(text) ?? throw new BadRequestException(
        $"{what} is '{text}'; it must be a whole number, 0 or more, or first, last, now, or a time like 2030-01-31T12:00:00Z");

    /// <summary>The serializer's own messages speak of .NET types.</summary>
    private static string? ProblemIn(JsonElement json, Type type, string what)
    {
        var info = Strict.GetTypeInfo(Nullable.GetUnderlyingType(type) ?? type);
        if (info.Kind != JsonTypeInfoKind.Object)
        {
            return ExpectedInsteadOf(json, info.Type) is { } expected ? $"{what} must be {expected}" : null;
        }

        if (json.ValueKind != JsonValueKind.Object)
        {
            return $"{what} must be a JSON object";
        }

        var known = info.Properties.Select(property => property.Name).ToList();
        if (json.EnumerateObject().Select(JsonBodies.NameOf).Except(known).FirstOrDefault() is { } unknown)
        {
            return $"{what} has \"{PlainText.OneLine(unknown)}\", which is not known; there are {string.Join(", ", known)}";
        }

        return info.Properties
            .Select(property => JsonBodies.Optional(json, property.Name) is { } value
                ? ProblemIn(value, property.PropertyType, $"\"{property.Name}\"")
                : property.IsRequired ? $"{what} needs \"{property.Name}\"" : null)
            .FirstOrDefault(problem => problem is not null);
    }

    private static string? ExpectedInsteadOf(JsonElement json, Type type) => Type.GetTypeCode(type) switch
    {
        TypeCode.String when json.ValueKind != JsonValueKind.String => "a string",
        TypeCode.Boolean when json.ValueKind is not (JsonValueKind.True or JsonValueKind.False) => "true or false",
        TypeCode.Int32 or TypeCode.Int64 when json.ValueKind != JsonValueKind.Number || !json.TryGetInt64(out _) => "a whole number",
        _ => type.IsArray && json.ValueKind != JsonValueKind.Array ? "an array" : null,
    };
}
