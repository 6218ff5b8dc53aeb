using System.CommandLine;
using ActorCluster.Core;
using ActorCluster.Hosting;
using ActorCluster.Server.Nodes;
using ActorCluster.Settings;
using Akka.Configuration;
using Microsoft.Extensions.Configuration;

namespace ActorCluster.Server.Cli.Security;

/// <summary>The options by which a command that runs before the nodes reads their settings.</summary>
internal static class NodeFile
{
    private static readonly Option<string?> Config =
        new("--config") { Description = "The nodes' HOCON file, or the appsettings.json of embedded nodes" };

    private static readonly Option<string?> Name =
        new("--name") { Description = "With --config: this machine's member. Default: $ACTORCLUSTER_NAME, else the first" };

    private static readonly Option<string[]> Overrides =
        new("-D") { Description = "With --config: a setting on top of the file, key=value", Arity = ArgumentArity.ZeroOrMore };

    public static Command WithNodeFile(this Command command)
    {
        Array.ForEach<Option>([Config, Name, Overrides], command.Options.Add);
        return command;
    }

    /// <param name="parsed">The command line.</param>
    /// <param name="data">Replaces the file's data directory.</param>
    /// <returns>Null without <c>--config</c>.</returns>
    public static NodeSettings? Read(ParseResult parsed, string? data)
    {
        if (parsed.GetValue(Config) is not { } file)
        {
            return null;
        }

        var given = NodeCommand.Settings(Load(file), data, join: null, parsed.GetValue(Overrides) ?? []);
        var first = given.GetValue("actorcluster.members")?.GetObject()?.Items.Keys.Min(StringComparer.Ordinal);
        var isNamed = parsed.GetValue(Name) is not null || NodeEnvironment.OfProcess.HasName;
        var self = isNamed || first is null ? NodeEnvironment.OfProcess.NameOr(parsed.GetValue(Name)) : new NodeId(first);
        return NodeSettings.Read(NodeEnvironment.OfProcess.WithMembers(given, self), self);
    }

    private static Config Load(string file)
    {
        if (!Path.GetFileName(file).StartsWith("appsettings", StringComparison.OrdinalIgnoreCase))
        {
            return ConfigFile.Load(file);
        }

        using var json = File.OpenRead(file);
        try
        {
            return HostSettings.ToHocon(new ConfigurationBuilder().AddJsonStream(json).Build());
        }
        catch (System.Text.Json.JsonException cause)
        {
            throw new FormatException($"{file} is no JSON: {cause.Message}", cause);
        }
    }
}
