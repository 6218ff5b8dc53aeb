using System.CommandLine;
using System.CommandLine.Help;
using ActorCluster.Server.Demo;

namespace ActorCluster.Server.Cli;

/// <summary>The command line as a whole.</summary>
internal static class CommandTree
{
    public static Command Create() =>
        new(
            "actorcluster",
            "ActorCluster: a strongly consistent, event-driven data platform. 'actorcluster up' starts a cluster on this machine.")
        {
            new HelpOption { Recursive = true },
            new VersionOption(),
            UpCommand.Create(),
            NodeCommand.Create(),
            KvCommand.Create(),
            LeaseCommand.Create(),
            LockCommand.Create(),
            ElectCommand.Create(),
            RegisterCommand.Create(),
            StatusCommand.Create(),
            LeaderCommand.Create(),
            MemberCommand.Create(),
            SnapshotCommand.Create(),
            UserCommand.Create(),
            RoleCommand.Create(),
            AuthCommand.Create(),
            PublishCommand.Create(),
            SubscribeCommand.Create(),
            TopicCommand.Create(),
            GroupCommand.Create(),
            SagaCommand.Create(),
            BreakerCommand.Create(),
            ReadModelCommand.Create(),
            QueryCommand.Create(),
            SharedCommand.Create(),
            CheckCommand.Create(),
            DemoCommand.Create(),
            DemoServiceCommand.Create(),
        };
}
