using System.Text;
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
    private static readonly HashSet<string> NamedByUsers = ["members", "read-models", "columns", "breakers", "secrets"];

    public static Config ToHocon(IConfigurationSection? section)
    {
        var text = new StringBuilder();
        foreach (var child in section?.GetChildren() ?? [])
        {
            if (!child.Key.Equals(NodeKey, StringComparison.OrdinalIgnoreCase) && AsInHocon(child.Key) != ServesClientsKey)
            {
                Write(text, child, "actorcluster", isName: false);
            }
        }

        return text.Length == 0 ? Config.Empty : ConfigurationFactory.ParseString(text.ToString());
    }

    /// <exception cref="SettingsException">The value is neither true nor false.</exception>
    public static bool ServesClients(IConfiguration? host)
    {
        var text = host?.GetSection(Section).GetChildren().LastOrDefault(child => AsInHocon(child.Key) == ServesClientsKey)?.Value;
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

    private static void Write(StringBuilder text, IConfigurationSection section, string parent, bool isName)
    {
        var key = isName && !section.Key.Equals("default", StringComparison.OrdinalIgnoreCase) ? section.Key : AsInHocon(section.Key);
        var path = $"{parent}.{HoconWriter.Quote(key)}";
        var children = section.GetChildren().ToList();
        var holdsNames = !isName && NamedByUsers.Contains(key);

        // WebApplicationFactory gives each section above a setting an empty value.
        if (section.Value is { } value && (value != "" || children.Count == 0))
        {
            text.Append(path).Append(" = ").AppendLine(HoconWriter.Quote(value));
        }
        else if (!holdsNames && children.Count > 0 && children.All(child => child.Key.All(char.IsAsciiDigit)))
        {
            var items = children.Select(child => HoconWriter.Quote(child.Value ?? ""));
            text.Append(path).Append(" = [").AppendJoin(", ", items).AppendLine("]");
        }
        else
        {
            children.ForEach(child => Write(text, child, path, holdsNames));
        }
    }

    private static string AsInHocon(string key)
    {
        var text = new StringBuilder(key.Length + 4);
        for (var i = 0; i < key.Length; i++)
        {
            if (char.IsUpper(key[i]) && i > 0 && char.IsLower(key[i - 1]))
            {
                text.Append('-');
            }

            text.Append(key[i] == '_' ? '-' : char.ToLowerInvariant(key[i]));
        }

        return text.ToString();
    }
}
