using Xunit;

namespace ActorCluster.Tests.Packages;

/// <summary>
/// These tests share one set of packages. No other test runs beside them, because their compilers would starve tests with short timeouts.
/// A small build keeps only one core busy, so the classes run beside each other. Give each project a name that no other class uses.
/// </summary>
[ParallelClasses(2, SpareLanes = 1)]
[CollectionDefinition(nameof(PackagesSpec), DisableParallelization = true)]
public sealed class PackagesCollection : ICollectionFixture<PackedClone>;
