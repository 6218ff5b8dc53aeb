using System.Collections;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace ActorCluster.Client.Values.Serialization;

/// <summary>Finds the member whose getter, enumerator or converter has thrown. System.Text.Json gives such exceptions no path.</summary>
internal static class WriteFailures
{
    private const int MaxSteps = 32;

    /// <summary>The path from a value that cannot be written to the innermost part that cannot, such as <c>$.Lines[2].Tags</c>.</summary>
    public static string PathIn(object? value, JsonSerializerOptions options)
    {
        var path = "$";
        for (var steps = 0; steps < MaxSteps && value is not null; steps++)
        {
            (var step, value) = FailingPart(value, options);
            path += step;
        }

        return path;
    }

    private static (string Step, object? Part) FailingPart(object value, JsonSerializerOptions options)
    {
        (string Step, object? Part) tried = ("", null);
        try
        {
            var contract = options.GetTypeInfo(value.GetType());
            foreach (var property in contract.Properties.Where(each => each.Get is not null))
            {
                tried = ($".{TypeFields.NameOf(property)}", null);
                var part = property.Get!(value);
                if (property.ShouldSerialize?.Invoke(value, part) != false)
                {
                    tried.Part = property.CustomConverter is null ? part : null;
                    JsonSerializer.Serialize(Stream.Null, part, property.PropertyType, OptionsOf(property));
                }
            }

            var index = 0;
            foreach (var item in value is IEnumerable items and not (IEnumerator or IQueryable) ? items : Array.Empty<object>())
            {
                tried = ($"[{index++}]", item);
                JsonSerializer.Serialize(Stream.Null, item, options);
            }

            return ("", null);
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            // This repeats the failure that the caller reports.
            return tried;
        }
    }

    private static JsonSerializerOptions OptionsOf(JsonPropertyInfo property)
    {
        if (property.CustomConverter is not { } converter)
        {
            return property.Options;
        }

        var options = new JsonSerializerOptions(property.Options);
        options.Converters.Insert(0, converter);
        return options;
    }
}
