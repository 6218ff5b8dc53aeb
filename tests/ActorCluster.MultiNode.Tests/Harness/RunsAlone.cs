using Xunit;

namespace ActorCluster.MultiNode.Tests.Harness;

/// <summary>For tests that keep many processes busy for minutes. Other tests would miss their deadlines beside them.</summary>
[CollectionDefinition(nameof(RunsAlone), DisableParallelization = true)]
public sealed class RunsAlone;
