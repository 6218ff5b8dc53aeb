namespace ActorCluster.Settings;

/// <summary>Where this node finds a secret for the calls of sagas or web hooks.</summary>
/// <param name="File">The file that holds it; or null.</param>
/// <param name="Variable">The environment variable that holds it; or null.</param>
/// <param name="Urls">It may be used for these URLs and for those below them.</param>
internal sealed record SecretSource(string? File, string? Variable, IReadOnlyList<Uri> Urls)
{
    public bool Allows(Uri url) =>
        !Uri.UnescapeDataString(url.AbsolutePath).Split('/', '\\', ';').Contains("..")
        && Urls.Any(allowed => (allowed.Scheme, allowed.IdnHost, allowed.Port) == (url.Scheme, url.IdnHost, url.Port)
            && $"{url.AbsolutePath}/".StartsWith($"{allowed.AbsolutePath.TrimEnd('/')}/", StringComparison.Ordinal));

    /// <summary>The secret as it is now, without the white space around it; null if the variable is not set.</summary>
    public string? Read() =>
        (File is null ? Environment.GetEnvironmentVariable(Variable!) : TextInput.ReadAll(System.IO.File.OpenRead(File)))?.Trim();

    public static Dictionary<string, SecretSource> ReadAll(SettingsReader secrets) =>
        secrets.Sections().ToDictionary(section => section.Name, section => ReadOne(section.Reader));

    private static SecretSource ReadOne(SettingsReader reader)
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

        reader.RefuseUnknown(showsValues: false);
        return new SecretSource(file, variable, urls);

        static Uri? HttpUrl(string text) =>
            Uri.TryCreate(text, UriKind.Absolute, out var url) && url is { Scheme: "http" or "https", Query: "" } ? url : null;
    }
}
