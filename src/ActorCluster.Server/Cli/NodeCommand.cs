using System.CommandLine;
using ActorCluster.Hocon;
using ActorCluster.Server.Nodes;
using ActorCluster.Server.Terminal;
using ActorCluster.Settings;
using Akka.Configuration;

namespace ActorCluster.Server.Cli;

/// <summary><c>actorcluster node</c>: one node in the foreground.</summary>
internal static class NodeCommand
{
    public static Command Create()
    {
        var config = new Option<string>("--config")
        {
            Description = "The HOCON file with the settings and the members. Members can also be host names in $ACTORCLUSTER_MEMBERS",
            Required = true,
        };
        var name = new Option<string?>("--name") { Description = "Which of the members this node is. Default: $ACTORCLUSTER_NAME" };
        var data = new Option<string?>("--data") { Description = "The data directory; the node uses a subfolder with its name" };
        var settings = new Option<string[]>("-D") { Description = "A setting on top of the file: key=value", Arity = ArgumentArity.ZeroOrMore };
        var join = new Option<string?>("--join") { Description = "Client addresses of members, comma-separated, of the cluster that this node was added to; only the first start needs it" };
        var stopWithInput = new Option<bool>("--stop-with-input") { Description = "Stop when standard input ends", Hidden = true };
        var command = new Command("node", "Runs one node in the foreground, until Ctrl-C or SIGTERM") { config, name, data, join, settings, stopWithInput };
        return command.Running((parsed, _) =>
        {
            var self = NodeEnvironment.OfProcess.NameOr(parsed.GetValue(name));
            var file = ConfigFile.Load(parsed.GetValue(config)!);
            var given = Settings(file, parsed.GetValue(data), parsed.GetValue(join), parsed.GetValue(settings) ?? []);
            return NodeHost.RunAsync(NodeEnvironment.OfProcess.WithMembers(given, self), self, parsed.GetValue(stopWithInput));
        });
    }

    internal static Config Settings(Config file, string? data, string? join, IReadOnlyList<string> settings)
    {
        var config = WithData(file, data);
        if (join is not null) config = Assign("actorcluster.join", $"[{string.Join(", ", join.Split(',', StringSplitOptions.TrimEntries).Select(ConfigFile.Quote))}]").WithFallback(config);
        foreach (var setting in settings)
        {
            var equals = setting.IndexOf('=', StringComparison.Ordinal);
            if (equals <= 0) throw new FormatException($"-D {setting}: give key=value");
            config = Assign(setting[..equals], setting[(equals + 1)..]).WithFallback(config);
        }

        var sections = NodeSettingsReader.Reference().GetConfig("actorcluster").AsEnumerable().Select(section => section.Key);
        if (sections.FirstOrDefault(section => config.HasPath(section) && !config.HasPath($"actorcluster.{section}")) is { } misplaced)
        {
            throw new FormatException($"the setting '{misplaced}' would have no effect: write 'actorcluster.{misplaced}', or remove it");
        }

        return config;
    }

    internal static Config WithData(Config config, string? directory) =>
        directory is null ? config : Assign("actorcluster.data-directory", ConfigFile.Quote(directory)).WithFallback(config);

    /// <summary>A setting of one key.</summary>
    internal static Config Assign(string key, string value)
    {
        // In a path, "//" and "#" begin no comment.
        if (value.Length > 0 && (value.TrimStart() is ['"' or '[' or '{', ..] || !(value.Contains("//") || value.Contains('#'))))
        {
            try
            {
                return HoconFile.Parse($"{key} = {value}");
            }
            catch (ConfigurationException)
            {
                // Not a HOCON value as it stands, for example an address with a colon: a string then.
            }
        }

        return HoconFile.Parse($"{key} = {ConfigFile.Quote(value)}");
    }
}
