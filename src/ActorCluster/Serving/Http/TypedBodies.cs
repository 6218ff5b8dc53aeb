using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ActorCluster.Http;

/// <summary>Reads a request's body as a record. What is wrong is a <see cref="BadRequestException"/>.</summary>
internal static class TypedBodies
{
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

    /// <summary>A request without a body has an empty object.</summary>
    public static async Task<T> BodyAsync<T>(this HttpContext context) => Read<T>(await context.JsonOrEmptyAsync());

    public static async ValueTask<JsonElement> JsonOrEmptyAsync(this HttpContext context)
    {
        var isEmpty = context.Request.ContentLength == 0 || context.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody == false;
        return isEmpty ? Empty : await JsonBodies.ReadAsync(context);
    }

    public static T Read<T>(JsonElement body)
    {
        try
        {
            return body.Deserialize<T>(Strict) ?? throw new JsonException();
        }
        catch (JsonException)
        {
            return ProblemIn(body, typeof(T), "the body") is { } problem ? throw new BadRequestException(problem) : ReadTidied<T>(body);
        }
    }

    private static T ReadTidied<T>(JsonElement body)
    {
        try
        {
            return Tidied(body, "the body").Deserialize<T>(Strict)!;
        }
        catch (JsonException cause)
        {
            throw new BadRequestException($"the body has a wrong value at {cause.Path}");
        }
    }

    /// <summary>{"max": 5.0, "waitMs": null} becomes {"max": 5}.</summary>
    private static JsonNode? Tidied(JsonElement json, string name) => json.ValueKind switch
    {
        JsonValueKind.Object => new JsonObject(json.EnumerateObject().Reverse().DistinctBy(JsonBodies.NameOf)
            .Where(each => each.Value.ValueKind != JsonValueKind.Null)
            .Select(each => KeyValuePair.Create(each.Name, Tidied(each.Value, each.Name)))),
        JsonValueKind.Array => new JsonArray([.. json.EnumerateArray().Select(item => Tidied(item, name))]),
        JsonValueKind.String => JsonValue.Create(JsonBodies.TextOf(json, name)),
        _ => JsonBodies.WholeOf(json) is { } whole ? JsonValue.Create(whole) : JsonValue.Create(json),
    };

    /// <summary>The serializer's own messages speak of .NET types.</summary>
    private static string? ProblemIn(JsonElement json, Type type, string what)
    {
        var info = Strict.GetTypeInfo(Nullable.GetUnderlyingType(type) ?? type);
        if (info.Kind != JsonTypeInfoKind.Object)
        {
            return ExpectedInsteadOf(json, info.Type) is { } expected ? $"{what} must be {expected}" : null;
        }

        return JsonBodies.ProblemOfObject(json, what, [.. info.Properties.Select(property => property.Name)]) ?? info.Properties
            .Select(property => JsonBodies.Optional(json, property.Name) is { } value
                ? ProblemIn(value, property.PropertyType, $"\"{property.Name}\"")
                : property.IsRequired ? $"{what} needs \"{property.Name}\"" : null)
            .FirstOrDefault(problem => problem is not null);
    }

    private static string? ExpectedInsteadOf(JsonElement json, Type type) => Type.GetTypeCode(type) switch
    {
        TypeCode.String when json.ValueKind != JsonValueKind.String => "a string",
        TypeCode.Boolean when json.ValueKind is not (JsonValueKind.True or JsonValueKind.False) => "true or false",
        TypeCode.Int32 or TypeCode.Int64 when JsonBodies.WholeOf(json) is null => "a whole number",
        _ when type == typeof(byte[]) => json.ValueKind == JsonValueKind.String ? null : "a string in base64",
        _ => type.IsArray && json.ValueKind != JsonValueKind.Array ? "an array" : null,
    };
}
