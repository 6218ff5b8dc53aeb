using Xunit;

namespace ActorCluster.Tests.Packages;

/// <summary>These tests share one set of packages. They run alone, because their compilers would starve tests with timeouts.</summary>
[CollectionDefinition(nameof(PackagesSpec), DisableParallelization = true)]
public sealed class PackagesCollection : ICollectionFixture<PackedClone>;
