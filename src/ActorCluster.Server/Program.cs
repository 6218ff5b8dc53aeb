using ActorCluster.Server.Cli;

return await CommandTree.RunAsync(args, CancellationToken.None);
