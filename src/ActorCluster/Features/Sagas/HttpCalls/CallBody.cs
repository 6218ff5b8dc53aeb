using System.Net.Mime;
using System.Security;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace ActorCluster.Sagas.HttpCalls;

/// <summary>Fills the body of a call in the format that its content type names, so that no value changes its structure.</summary>
internal static partial class CallBody
{
    private const string CDataBegin = "<![CDATA[";
    private const string CDataEnd = "]]>";

    /// <exception cref="SagaStepFailedException">A value is missing, or has a character that an XML body cannot carry.</exception>
    public static string? Fill(JsonNode? template, string? contentType, SagaStepContext context)
    {
        var type = contentType?.Split(';')[0].Trim().ToLowerInvariant() ?? MediaTypeNames.Application.Json;
        if (type == MediaTypeNames.Application.FormUrlEncoded && SagaTemplate.FillJson(template, context) is JsonObject form)
        {
            return string.Join('&', form.SelectMany(field => FormFields(field.Key, field.Value)));
        }

        // Types such as application/x-ndjson are lines of JSON, and not one value.
        var format = type.Split('/', '+', '-', '.')[^1];
        if (format == "json" || template?.GetValueKind() != JsonValueKind.String)
        {
            return SagaTemplate.FillJson(template, context)?.ToJsonString();
        }

        var text = template.GetValue<string>();
        if (format == "xml")
        {
            RequireXmlCharacters(text, context);
        }

        return SagaTemplate.FillEscaped(text, context, (value, at) =>
            type == MediaTypeNames.Application.FormUrlEncoded ? Uri.EscapeDataString(value)
            : format == "xml" ? InXml(value, text[..at])
            : value);
    }

    private static IEnumerable<string> FormFields(string name, JsonNode? value) => value switch
    {
        null => [],
        JsonObject fields => fields.SelectMany(field => FormFields($"{name}[{field.Key}]", field.Value)),
        JsonArray items => items.SelectMany((item, at) => FormFields($"{name}[{at}]", item)),
        _ => [$"{Uri.EscapeDataString(name)}={Uri.EscapeDataString(value.ToString())}"],
    };

    private static void RequireXmlCharacters(string text, SagaStepContext context)
    {
        foreach (Match placeholder in SagaTemplate.Placeholder().Matches(text))
        {
            if (ForbiddenInXml().Match(SagaTemplate.FillText(placeholder.Value, context)) is { Success: true } found)
            {
                throw SagaStepFailedException.Uncallable(
                    $"{placeholder.Value} has the character U+{(int)found.Value[0]:X4}, which XML cannot carry");
            }
        }
    }

    /// <summary>A CDATA section has no escapes, so it is interrupted for a value that could end it.</summary>
    private static string InXml(string value, string before) =>
        !UnparsedSections().Matches(before).Any(section => section.Groups["open"].Success) ? SecurityElement.Escape(value)
        : value.Contains(']') || value.StartsWith('>') ? CDataEnd + SecurityElement.Escape(value) + CDataBegin
        : value;

    [GeneratedRegex(@"<!--.*?(?:-->|\z)|<\?.*?(?:\?>|\z)|<!\[CDATA\[.*?(?:\]\]>|(?<open>\z))", RegexOptions.Singleline)]
    private static partial Regex UnparsedSections();

    /// <summary>XML 1.0 (§2.2) allows these neither as they are nor as character references.</summary>
    [GeneratedRegex(@"[\x00-\x08\x0B\x0C\x0E-\x1F\uFFFE\uFFFF]")]
    private static partial Regex ForbiddenInXml();
}
