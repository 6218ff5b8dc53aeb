namespace ActorCluster.Settings;

/// <summary>A secret for the calls of sagas.</summary>
/// <param name="File">The file that holds it; or null.</param>
/// <param name="Variable">The environment variable that holds it; or null.</param>
/// <param name="Urls">It may be sent to these URLs and to those below them.</param>
internal sealed record SagaSecret(string? File, string? Variable, IReadOnlyList<Uri> Urls);

internal static partial class NodeSettingsReader
{
    private static Dictionary<string, SagaSecret> ReadSagaSecrets(SettingsReader secrets) =>
        secrets.Sections().ToDictionary(section => section.Name, section => ReadSagaSecret(section.Reader));

    private static SagaSecret ReadSagaSecret(SettingsReader reader)
    {
        var (file, variable) = (reader.OptionalText("file") is null ? null : reader.FullPath("file"), reader.OptionalText("env"));
        if ((file is null) == (variable is null))
        {
            reader.Refuse("file", file, "must be given, or else env, but not both");
        }

        var texts = reader.Texts("urls");
        Uri[] urls = [.. texts.Select(HttpUrl).OfType<Uri>()];
        if (urls.Length == 0 || urls.Length < texts.Count)
        {
            reader.Refuse("urls", string.Join(", ", texts), "must list the http or https URLs, without a query, that may get the secret");
        }

        reader.RefuseUnknown();
        return new SagaSecret(file, variable, urls);

        static Uri? HttpUrl(string text) =>
            Uri.TryCreate(text, UriKind.Absolute, out var url) && url is { Scheme: "http" or "https", Query: "" } ? url : null;
    }
}
