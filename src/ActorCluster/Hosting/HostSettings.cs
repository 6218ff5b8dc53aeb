using System.Text.RegularExpressions;
using ActorCluster.Core;
using ActorCluster.Hocon;
using ActorCluster.Settings;
using Akka.Configuration;
using Microsoft.Extensions.Configuration;

namespace ActorCluster.Hosting;

/// <summary>
/// A node's settings from a host's configuration: appsettings.json, environment variables, a command line. A key may be written as in HOCON
/// or as .NET programs have it: <c>max-bytes</c>, <c>MaxBytes</c> and <c>MAX_BYTES</c> are the same.
/// </summary>
internal static class HostSettings
{
    public const string Section = "ActorCluster";
    public const string NodeKey = "Node";
    private const string ServesClientsKey = "serves-clients";

    /// <summary>For an application that says nothing of members: a cluster of one.</summary>
    private const string Alone = """
        { client = "127.0.0.1:2379", http = "127.0.0.1:8081", remoting = "127.0.0.1:4053" }
        """;

    /// <summary>What stands directly in these is named by users.</summary>
    private static readonly HashSet<string> NamedByUsers = ["members", "read-models", "columns", "breakers", "secrets", "mappings"];

    /// <summary>These say where the data are, and whose.</summary>
    private static readonly string[] PlacesOfData = ["data-directory", "journal", "read-model-store", "cluster-name"];

    /// <summary>Of several spellings of a key, that of the latest source counts.</summary>
    /// <exception cref="SettingsException">Two spellings leave in doubt where the data are.</exception>
    public static Config ToHocon(IConfiguration? host)
    {
        var settings = (host?.GetSection(Section).GetChildren() ?? [])
            .Where(child => !child.Key.Equals(NodeKey, StringComparison.OrdinalIgnoreCase) && AsInHocon(child.Key) != ServesClientsKey)
            .SelectMany(child => SettingsIn(child, "actorcluster", isName: false));
        var text = string.Join('\n', settings.GroupBy(setting => setting.Path).Select(same => $"{same.Key} = {ValueOf(same, host)}"));
        return text.Length == 0 ? Config.Empty : ConfigurationFactory.ParseString(text);
    }

    /// <exception cref="SettingsException">The value is neither true nor false.</exception>
    public static bool ServesClients(IConfiguration? host)
    {
        var text = host?.GetSection(Section).GetChildren().Where(child => AsInHocon(child.Key) == ServesClientsKey)
            .OrderBy(child => SourceOf(child.Path, host)).LastOrDefault()?.Value;
        return bool.TryParse(text ?? bool.TrueString, out var serves)
            ? serves
            : throw new SettingsException([new SettingsError($"{Section}:ServesClients", text, "must be true or false")]);
    }

    /// <summary>The settings, with a member where they have none, and which of the members this node is.</summary>
    /// <exception cref="SettingsException">There are several members, and nothing says which one this is.</exception>
    public static (Config Settings, NodeId Name) Complete(Config settings, string? node)
    {
        const string Members = "actorcluster.members";
        var members = settings.HasPath(Members) ? settings.GetValue(Members).GetObject()?.Items.Keys.ToList() ?? [] : [];
        if (members.Count == 0)
        {
            node ??= "node";
            return (settings.WithFallback(ConfigurationFactory.ParseString($"{PathOf(node)} {Alone}")), new NodeId(node));
        }

        if (members is [var only])
        {
            return (PortZero.Fill(settings, PathOf(only)), new NodeId(node ?? only));
        }

        return node is not null ? (settings, new NodeId(node))
            : throw new SettingsException(
                [new SettingsError($"{Section}:{NodeKey}", null, $"must be the name of the member that this is: {string.Join(", ", members)}")]);

        static string PathOf(string member) => $"{Members}.{HoconWriter.Quote(member)}";
    }

    /// <summary>
    /// Puts a relative data directory under the content root: a Windows service works in System32. Earlier releases used the working
    /// directory, so a node stays there if it finds its folder or a backup to restore.
    /// </summary>
    public static Config AnchorData(Config settings, NodeId node, string? contentRoot)
    {
        const string Key = "actorcluster.data-directory";
        if (string.IsNullOrEmpty(contentRoot) || settings.WithFallback(NodeSettingsReader.Unfitted()).GetString(Key) is not { } folder
            || !SettingsReader.IsPath(folder) || !SettingsReader.IsPath(node.Name) || Path.IsPathRooted(folder))
        {
            return settings;
        }

        return DiskPath.Exists(Path.Combine(folder, node.Name)) || DiskPath.Exists(Path.Combine(folder, Backups.BackupFile.RestoreName))
            ? settings
            : ConfigurationFactory.ParseString($"{Key} = {HoconWriter.Quote(Path.Combine(contentRoot, folder))}").WithFallback(settings);
    }

    private static string ValueOf(IEnumerable<Setting> spellings, IConfiguration? host)
    {
        // Earlier releases took the last spelling in the alphabet. After an upgrade the node must not begin anew in another place.
        var (latest, taken) = (spellings.OrderBy(each => SourceOf(each.Key, host)).Last(), spellings.Last());
        return latest.Value != taken.Value && PlacesOfData.Contains(latest.Path.Split('.')[1].Trim('"'))
            ? throw new SettingsException(
                [new SettingsError(latest.Key, null, $"differs from {taken.Key}, where the data may be: spell both alike, or remove one")])
            : latest.Value;
    }

    /// <summary>The position of the last source that has a key; -1 if the sources are unknown.</summary>
    private static int SourceOf(string key, IConfiguration? host) => (host as IConfigurationRoot)?.Providers.ToList()
        .FindLastIndex(source => source.TryGet(key, out _) || source.GetChildKeys([], key).Any()) ?? -1;

    private static IEnumerable<Setting> SettingsIn(IConfigurationSection section, string parent, bool isName)
    {
        var key = isName && !section.Key.Equals("default", StringComparison.OrdinalIgnoreCase) ? section.Key : AsInHocon(section.Key);
        var path = $"{parent}.{HoconWriter.Quote(key)}";
        var children = section.GetChildren().ToList();
        var holdsNames = !isName && NamedByUsers.Contains(key);

        // WebApplicationFactory gives each section above a setting an empty value.
        if (section.Value is { } value && (value != "" || children.Count == 0))
        {
            return [new(section.Path, path, HoconWriter.Quote(value))];
        }

        return !holdsNames && children.Count > 0 && children.All(child => child.Key.All(char.IsAsciiDigit))
            ? [new(section.Path, path, $"[{string.Join(", ", children.Select(child => HoconWriter.Quote(child.Value ?? "")))}]")]
            : children.SelectMany(child => SettingsIn(child, path, holdsNames));
    }

    private static string AsInHocon(string key)
    {
        var hyphenated = Regex.Replace(key, @"(?<=\p{Ll})\p{Lu}", "-$0").Replace('_', '-');
        return string.Concat(hyphenated.Select(char.ToLowerInvariant));
    }

    /// <param name="Key">As the host has it.</param>
    /// <param name="Path">In HOCON.</param>
    /// <param name="Value">In HOCON.</param>
    private sealed record Setting(string Key, string Path, string Value);
}
